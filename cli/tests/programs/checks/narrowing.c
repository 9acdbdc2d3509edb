// expect: FALSE
// run: --checks conversion
// output: implicit conversion
int input(void);
int main(void) {
  char c = input() & 255;
}
