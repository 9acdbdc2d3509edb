// expect: FALSE
void get(int *);
int main(void) {
  int a[4] = {0}, i = 0;
  get(&i);
  return a[i];
}
