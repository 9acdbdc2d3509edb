// expect: TRUE
// run: --checks assertions --preset value --option cpa.value.refinement.restartStrategy=ROOT --stats
// output: Number of CEGAR refinements: 1
// Lazy refinement would discover `locked` once in each of the three branches.
extern void reach_error(void);
extern int __VERIFIER_nondet_int(void);

int main(void) {
  int locked;
  if (__VERIFIER_nondet_int()) {
    locked = 0;
    if (locked) reach_error();
  } else if (__VERIFIER_nondet_int()) {
    locked = 1;
    if (!locked) reach_error();
  } else {
    locked = 2;
    if (locked != 2) reach_error();
  }
}
