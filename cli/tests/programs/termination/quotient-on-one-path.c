// expect: FALSE
// run: --checks termination
unsigned input(void);
int main(void) {
  for (unsigned char bits = input();;) {
    if (bits & 2) bits >>= 1;
    else bits--;
  }
}
