// expect: FALSE
int __VERIFIER_nondet_int(void);
int main(void) {
  return __builtin_clz(__VERIFIER_nondet_int());
}
