// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
// output: as by DMA
#define REG(address) (*(volatile unsigned *)(address))
static unsigned char frame[8], other[8], payload[4];
static int first(const unsigned char *bytes) { return bytes[0]; }
int main(void) {
  REG(0x40020010) = (unsigned)frame >> 16;
  return payload[first(frame)];
}
