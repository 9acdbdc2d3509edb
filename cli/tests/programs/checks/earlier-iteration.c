// expect: FALSE
// output: out of scope
int main(void) {
  int *p = 0;
  for (int i = 0; i < 2; i++) {
    int x = i;
    if (p) return *p;
    p = &x;
  }
}
