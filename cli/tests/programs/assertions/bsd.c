// expect: FALSE
// run: --confirm
// output: Confirmed:
int __VERIFIER_nondet_int(void);
void __assert();
int main(void) {
  int n = __VERIFIER_nondet_int();
  n != 5 ? (void)0 : __assert(__func__, "f.c", 4, "n != 5");
}
