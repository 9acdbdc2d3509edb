// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff --steplimit 400M -DGIVEN=(unsigned)frame*3
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff --steplimit 400M -DGIVEN=(unsigned)frame%251
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff --steplimit 400M -DGIVEN=-(unsigned)frame
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff --steplimit 400M -DGIVEN=both.bytes[1]
// output: as by DMA
void reach_error(void);
static unsigned char frame[64];
static union { void *pointer; unsigned char bytes[4]; } both = {frame};
int main(void) {
  *(volatile unsigned *)0x40020010 = GIVEN;
  if (frame[0]) reach_error();
}
