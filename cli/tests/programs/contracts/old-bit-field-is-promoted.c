// expect: FALSE
// run: --enforce-contract keep --function keep
// output: the postcondition does not hold
struct flags { unsigned level : 3; };
void keep(struct flags *f) __CPROVER_requires(__CPROVER_is_fresh(f, sizeof *f) && f->level == 1)
  __CPROVER_ensures(__CPROVER_old(f->level) - 2 >= 0) {}
