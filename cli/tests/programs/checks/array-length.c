// expect: FALSE
// output: variable-length array
int input(void);
int main(void) {
  int a[input() & 7];
}
