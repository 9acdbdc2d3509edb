// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 400M
// output: device
#define REG(address) (*(volatile unsigned *)(address))
static union { unsigned numbers[2]; volatile unsigned *pointers[2]; } both;
int main(void) {
  both.numbers[REG(0x40000000) & 1] = 0x40000004;
  return both.numbers[1] && *both.pointers[1];
}
