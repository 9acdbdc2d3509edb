// expect: FALSE
// run: --confirm
// output: Confirmed:
int __VERIFIER_nondet_int(void);
void __assert2();
int main(void) {
  int n = __VERIFIER_nondet_int();
  n != 5 ? (void)0 : __assert2("f.c", 4, __func__, "n != 5");
}
