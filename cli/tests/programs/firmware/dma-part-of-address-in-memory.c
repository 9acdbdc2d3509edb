// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 400M -DSTORED=(unsigned)frame -DGIVEN=own->to>>2
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 400M -DSTORED=(unsigned)frame>>2 -DGIVEN=(unsigned)own
// output: as by DMA
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static unsigned char frame[64];
static struct descriptor { unsigned to, count; } descriptor;
int main(void) {
  struct descriptor *own = &descriptor;
  own->to = STORED;
  REG(0x40020010) = GIVEN;
  if (frame[0]) reach_error();
}
