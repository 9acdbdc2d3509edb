// expect: FALSE
// run: --checks unsigned-overflow
// output: wrap-around
int input(void);
int main(void) {
  return input() - 1u;
}
