// expect: FALSE
// run: --checks default,uninitialized --steplimit 300M
volatile unsigned char data_register;

int main(void) {
  unsigned char bytes[4];
  data_register = bytes[1];
}
