// expect: FALSE
// run: --checks termination
unsigned input(void);
int main(void) {
  unsigned char bit = input();
  while (bit) bit = (bit >> 7) - 2;
}
