// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static unsigned char frame[64];
int main(void) {
  union { void *pointer; unsigned number; } both = {frame};
  REG(0x40020010) = both.number;
  if (frame[0]) reach_error();
}
