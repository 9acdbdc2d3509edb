// expect: FALSE
// output: out-of-bounds read
int main(void) {
  int a[2][2] = {0};
  int i = 2;
  return *(a[0] + i);
  return 0;
}
