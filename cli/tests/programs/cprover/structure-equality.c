// expect: TRUE
// output: an uninitialised pointer points to no object
int main(void) {
  struct { char c; long l; } a, b = a;
  __CPROVER_assume(a.l > 0);
  __CPROVER_assert(a == b, "copy");
  b.l--;
  __CPROVER_assert(a != b, "changed");
}
