// expect: TRUE
// run: --preset predicate
// The error is reachable if the loop of the first call may return to the second one.
void reach_error(void);
int __VERIFIER_nondet_int(void);
static void wait(void) { while (__VERIFIER_nondet_int()) {} }
int main(void) {
  int state = 0;
  wait();
  state = 1;
  wait();
  if (state != 1) reach_error();
}
