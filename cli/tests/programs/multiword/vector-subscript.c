// expect: FALSE
// run: --64
void reach_error(void);
long __VERIFIER_nondet_long(void);
int main(void) {
  long n = __VERIFIER_nondet_long();
  int v __attribute__((vector_size(16))) = {1, 2};
  if (n >= 0 && n <= 4) return v[n];
}
