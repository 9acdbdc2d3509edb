// expect: TRUE
// no-output: vacuous
int main(void) {
  int a[4];
  __CPROVER_assume(__CPROVER_forall { int i; (0 <= i && i < 4) ==> a[i] > i });
  __CPROVER_assert(a[3] > 3, "last");
}
