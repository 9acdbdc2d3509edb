// expect: TRUE
int a[8], i;
int main(void) {
  int distance = &a[3] - &a[i];
  assert((255 ^ distance) == 252);
}
