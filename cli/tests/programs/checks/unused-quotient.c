// expect: FALSE
// output: division by zero
int input(void);
int main(void) {
  1 / input();
}
