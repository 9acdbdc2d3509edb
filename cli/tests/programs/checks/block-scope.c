// expect: FALSE
// output: out of scope
int main(void) {
  int *p;
  {
    int x = 1;
    p = &x;
  }
  return *p;
}
