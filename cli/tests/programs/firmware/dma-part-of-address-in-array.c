// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff --steplimit 400M
// output: as by DMA
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static unsigned char frame[64];
static unsigned targets[2];
int main(void) {
  unsigned channel = REG(0x40000000) & 1;
  targets[channel] = (unsigned)frame;
  REG(0x40020010) = targets[channel] >> 2;
  if (frame[0]) reach_error();
}
