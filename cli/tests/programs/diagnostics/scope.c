// expect: FALSE
// run: --confirm --verbose
// output: (use-after-scope)
// output: the scope of `inner` ends here
// output: Confirmed:
// no-output: __
// no-output: shadow
int *p;
void keep(void) {
  int inner = 1;
  p = &inner;
}
int main(void) {
  keep();
  return *p;
}
