// expect: TRUE
// run: --64 --enforce-contract set --function set
// Only the listed member is written; CBMC 6.6 proves it.
struct flags { unsigned ready : 1, owner : 3; };
void set(struct flags *f) __CPROVER_requires(__CPROVER_is_fresh(f, sizeof *f)) __CPROVER_assigns(f->ready)
{ f->ready = 1;
}
