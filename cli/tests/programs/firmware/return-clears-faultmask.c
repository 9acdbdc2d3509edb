// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --interrupt handler
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static volatile int has_run, is_inconsistent;
void handler(void) {
  if (is_inconsistent) reach_error();
  __asm volatile("cpsid f");
  has_run = 1;
}
int main(void) {
  while (!has_run) {}
  is_inconsistent = 1;
}
