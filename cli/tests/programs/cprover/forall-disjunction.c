// expect: FALSE
int main(void) {
  int a[3] = {0, 0, 1};
  __CPROVER_assert(__CPROVER_forall { int i; i < 0 || !(i < 3) || a[i] == 0 }, "");
}
