// expect: UNKNOWN
// run: --target arm-none-eabi
// output: [unbounded-stack]
// output: --stack-size
unsigned short receive(void);

int main(void) {
  unsigned length = receive() + 1u;
  char packet[length];
  return packet[0] = 0;
}
