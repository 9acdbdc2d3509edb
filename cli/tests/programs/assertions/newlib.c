// expect: FALSE
// output: assertions       0         1
// run: --confirm
// output: Confirmed:
int __VERIFIER_nondet_int(void);
void __assert_func();
int main(void) {
  int n = __VERIFIER_nondet_int();
  n != 5 ? (void)0 : __assert_func("f.c", 4, __func__, "n != 5");
}
