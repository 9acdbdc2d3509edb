// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 400M --interrupt handler,enable=0x40000000:1
// output: bit-band alias
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static volatile int is_inconsistent;
void handler(void) { if (is_inconsistent) reach_error(); }
int main(void) {
  REG(0x40000000) &= ~2u;
  REG(0x42000004) = 1;
  is_inconsistent = 1;
  is_inconsistent = 0;
}
