// expect: FALSE
void __VERIFIER_nondet_memory(void *, __SIZE_TYPE__);
int main(void) {
  int x;
  __VERIFIER_nondet_memory(&x, sizeof x + 1);
}
