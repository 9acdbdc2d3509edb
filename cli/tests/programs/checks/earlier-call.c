// expect: FALSE
// output: out of scope
int *saved;
int f(void) {
  int x = 1, old = saved ? *saved : 0;
  saved = &x;
  return old;
}
int main(void) {
  f();
  return f();
}
