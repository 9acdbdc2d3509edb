// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 400M --interrupt handler,irq=3
// output: may store to a device
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static volatile int is_inconsistent;
void handler(void) { if (is_inconsistent) reach_error(); }
int main(void) {
  unsigned bit;
  __asm volatile("movs %0, #1\n lsls %0, %0, #3\n str %0, [%1]" : "=&l"(bit) : "l"(0xe000e100) : "memory", "cc");
  is_inconsistent = 1;
  is_inconsistent = 0;
  REG(0xe000e100) = 8;
}
