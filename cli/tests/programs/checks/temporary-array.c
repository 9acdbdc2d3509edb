// expect: FALSE
// output: out of scope
struct S {
  int a[3];
};
struct S f(void) {
  struct S s = {0};
  return s;
}
int main(void) {
  int *p = f().a;
  return *p;
  return 0;
}
