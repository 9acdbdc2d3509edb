// expect: FALSE
// output: signed integer overflow
int input(void);
int main(void) {
  unsigned short a = input();
  return a * a;
}
