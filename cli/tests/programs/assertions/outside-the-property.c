// expect: TRUE
// run: --spec ../unreach-call.prp
// output: does not check calls of '__VERIFIER_assert'
void __VERIFIER_assert(int);
int main(void) {
  __VERIFIER_assert(0);
}
