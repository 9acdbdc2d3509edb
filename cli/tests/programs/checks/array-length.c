// expect: FALSE
// output: invalid length of an array on the stack
int input(void);
int main(void) {
  int a[input() & 7];
}
