// expect: FALSE
// run: --64 --checks all
// output: the pointers are &a and NULL
int a;
int main(void) {
  int *p = &a, *null = 0;
  return p > null;
}
