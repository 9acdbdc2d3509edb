// expect: TRUE
int main(void) {
  int a[2][3];
  for (int *p = a[0]; p < &a[0][3]; p++) *p = 0;
}
