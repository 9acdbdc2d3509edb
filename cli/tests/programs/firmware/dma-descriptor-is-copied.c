// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 400M
// output: as by DMA
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
void *memcpy(void *, const void *, unsigned);
static unsigned char frame[64];
static struct { unsigned to, count; } template, descriptor;
int main(void) {
  template.to = (unsigned)frame;
  memcpy(&descriptor, &template, sizeof template);
  REG(0x40020010) = (unsigned)&descriptor;
  if (frame[0]) reach_error();
}
