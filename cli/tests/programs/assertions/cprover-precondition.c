// expect: FALSE
// run: --confirm
// output: Confirmed:
int __VERIFIER_nondet_int(void);
void __CPROVER_precondition();
int main(void) {
  int n = __VERIFIER_nondet_int();
  __CPROVER_precondition(n != 5, "not five");
}
