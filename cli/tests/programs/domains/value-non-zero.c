// expect: TRUE
// run: --checks assertions --preset value --option cpa.value.trackNonZero=true
// Both tests of `flag` have the same result, although its value is not known.
extern void reach_error(void);
extern int __VERIFIER_nondet_int(void);

int main(void) {
  int flag = __VERIFIER_nondet_int(), locked = 0;
  while (__VERIFIER_nondet_int()) {
    if (flag) locked = 1;
    if (flag != 0) locked = 0;
    if (locked) reach_error();
  }
}
