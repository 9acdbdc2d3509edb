// expect: FALSE
// run: --32
int __VERIFIER_nondet_int(void);
int table[4];
int main(void) {
  unsigned limit = 1u << 29, n = __VERIFIER_nondet_int();
  return n < limit ? table[n] : 0;
}
