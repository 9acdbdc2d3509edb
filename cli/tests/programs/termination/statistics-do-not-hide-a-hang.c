// expect: FALSE
// run: --checks termination
// output: non-termination
int __VERIFIER_nondet_int(void);
unsigned long rounds;
int main(void) {
  int left = __VERIFIER_nondet_int();
  while (left > 0) {
    rounds++;
    if (left != 7) left--;
  }
}
