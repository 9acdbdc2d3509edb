// expect: FALSE
// run: --enforce-contract set
// output: outside-frame
struct pair { int key, value; };
void set(struct pair *p) __CPROVER_requires(__CPROVER_is_fresh(p, sizeof *p)) __CPROVER_assigns(p->value) {
  p->value = 1;
  p->key = 2;
}
