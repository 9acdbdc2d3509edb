// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
// output: a device writes only to objects
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static unsigned char frame[8], other[8], payload[4];
static int first(const unsigned char *bytes) { return bytes[0]; }
int main(void) {
  if (frame[0]) reach_error();
  REG(0x40020010) = (unsigned)frame;
  return payload[first(other)] + payload[first(frame) & 3];
}
