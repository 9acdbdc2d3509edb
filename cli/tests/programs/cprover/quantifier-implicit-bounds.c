// expect: TRUE
int main(void) {
  int a[3] = { 1, 1, 1 };
  __CPROVER_assert(__CPROVER_forall { int k; k < sizeof a / sizeof *a ==> a[k] == 1 }, "unsigned");
  __CPROVER_assert(__CPROVER_exists { int k; (0 <= k && k < 3) ==> a[k] == 2 }, "any other value");
}
