// expect: TRUE
void get(int *);
int main(void) {
  int a[4] = {0}, i = 0;
  get(&i);
  get(0);
  return i >= 0 && i < 4 ? a[i] : 0;
}
