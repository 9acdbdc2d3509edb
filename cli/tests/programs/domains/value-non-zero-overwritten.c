// expect: FALSE
// run: --checks assertions --preset value --option cpa.value.trackNonZero=true
// An assignment ends what is known about `flag`.
extern void reach_error(void);
extern int __VERIFIER_nondet_int(void);

int main(void) {
  int flag = __VERIFIER_nondet_int(), locked = 0;
  if (flag) locked = 1;
  flag = flag >> 1;
  if (flag != 0) locked = 0;
  if (locked) reach_error();
}
