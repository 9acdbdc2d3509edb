// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff
void reach_error(void);
static unsigned char frame[64];
int main(void) {
  unsigned char *end = frame + *(volatile unsigned *)0x40020000 % 64;
  *(volatile unsigned *)0x40020010 = (unsigned)end - (unsigned)frame;
  *(volatile unsigned *)0x40020010 = end - frame;
  if (frame[0]) reach_error();
}
