// expect: FALSE
// run: --enforce-contract set --function set
// output: outside-frame
// The two members share a byte, but only one is listed.
struct flags { unsigned ready : 1, owner : 3; };
void set(struct flags *f) __CPROVER_requires(__CPROVER_is_fresh(f, sizeof *f)) __CPROVER_assigns(f->ready) {
  f->owner = 1;
}
