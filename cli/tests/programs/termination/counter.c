// expect: TRUE
// run: --checks termination
// output: ends, as `i` increases
int __VERIFIER_nondet_int(void);
int main(void) {
  int n = __VERIFIER_nondet_int();
  for (int i = 0; i < n; i++) {}
}
