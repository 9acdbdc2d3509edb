// expect: FALSE
// run: --checks termination
// output: non-termination
int __VERIFIER_nondet_int(void);
int main(void) {
  int i = __VERIFIER_nondet_int();
  if (i == 3) goto inside;
  while (i > 3) {
    i--;
  inside:
    if (i == 3) i = 4;
  }
}
