// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 --steplimit 400M
// output: what a device may write to memory
extern unsigned char received[8];
static int table[4];

int main(void) {
  received[0] = 0;
  *(volatile unsigned *)0x40000010 = (unsigned)received;
  return table[received[0]];
}
