// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
int main(void);
void reset(void) { main(); }
static volatile int is_inconsistent;
void uart(void) { if (is_inconsistent) reach_error(); }
__attribute__((section(".isr_vector"), used)) void (*volatile vectors[32])(void) = {(void (*)(void))0x20001000, reset, [16] = uart};
int main(void) {
  vectors[17] = uart;
  REG(0xe000e100) = 2;
  is_inconsistent = 1;
  is_inconsistent = 0;
  REG(0xe000e100) = 1;
}
