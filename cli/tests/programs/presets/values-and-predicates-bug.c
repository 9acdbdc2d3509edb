// expect: FALSE
// run: --checks assertions --preset value-predicate
// run: --checks assertions --preset value-predicate-bam --option cpa.bam.minBlockSize=0
void reach_error(void);
int __VERIFIER_nondet_int(void);
int state, low, high;
void step(void) {
  int input = __VERIFIER_nondet_int();
  if (state == 0 && input > low && input < 1000) high = input, state = 1;
  else if (state == 1) state = 2;
  else if (state == 2 && high <= low + 1) reach_error();
  else state = 0;
}
int main(void) {
  low = __VERIFIER_nondet_int();
  while (__VERIFIER_nondet_int()) step();
}
