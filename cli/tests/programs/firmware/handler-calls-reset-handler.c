// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --function reset
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
int main(void);
void reset(void) { main(); }
void watchdog(void) {
  if (REG(0x40000000)) reach_error();
  reset();
}
__attribute__((section(".isr_vector"), used)) void (*const vectors[32])(void) = {(void (*)(void))0x20001000, reset, [16] = watchdog};
int main(void) {
  REG(0xe000e100) = 1;
  for (;;) {}
}
