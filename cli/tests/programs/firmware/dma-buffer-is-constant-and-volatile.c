// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000+0x100
// output: out-of-bounds-read
static const volatile unsigned char received[4];
static int table[4];

int main(void) {
  *(volatile unsigned *)0x40000010 = (unsigned)received;
  return table[received[0]];
}
