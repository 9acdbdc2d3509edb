// expect: FALSE
// output: use-after-scope
int main(void) {
  int *kept;
  _Defer *kept = 1;
  { int inner; kept = &inner; return 0; }
}
