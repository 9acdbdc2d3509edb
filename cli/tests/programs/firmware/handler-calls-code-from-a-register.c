// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+4 --interrupt handler --verbose --steplimit 600M
// output: call through an invalid
// no-output: proved [out-of-bounds-write]
unsigned char index, counts[2];
void handler(void) {
  void (*function)(void) = (void (*)(void)) * (volatile unsigned *)0x40000000;
  if (function) function();
}
int main(void) {
  index = 0;
  counts[index] = 1;
}
