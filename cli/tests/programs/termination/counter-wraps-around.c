// expect: FALSE
// run: --checks termination --confirm
// output: its state repeats
// output: the program still runs after
int __VERIFIER_nondet_int(void);
int main(void) {
  int n = __VERIFIER_nondet_int();
  for (unsigned char i = 0; i < n; i++) {}
}
