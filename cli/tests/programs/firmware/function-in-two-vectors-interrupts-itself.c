// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
int main(void);
void reset(void) { main(); }
static volatile int is_busy;
void uart(void) {
  if (is_busy) reach_error();
  is_busy = 1;
  is_busy = 0;
}
__attribute__((section(".isr_vector"), used)) void (*const vectors[32])(void) = {(void (*)(void))0x20001000, reset, [16] = uart, uart};
int main(void) {
  ((volatile unsigned char *)0xe000e400)[0] = 0x40;
  ((volatile unsigned char *)0xe000e400)[1] = 0x80;
  REG(0xe000e100) = 3;
  for (;;) {}
}
