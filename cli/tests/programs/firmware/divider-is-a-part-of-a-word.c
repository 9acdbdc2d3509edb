// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 --steplimit 400M
// output: the register of a divider
static union { unsigned word; unsigned char bytes[4]; } settings;

int main(void) {
  settings.word = *(volatile unsigned *)0x40000004;
  return 16000000 / settings.bytes[2];
}
