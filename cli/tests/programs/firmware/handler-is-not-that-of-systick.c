// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 400M --interrupt handler
// output: enabled without a handler
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static volatile int is_inconsistent;
void handler(void) { if (is_inconsistent) reach_error(); }
static void write32(unsigned address, unsigned value) { REG(address) = value; }
int main(void) {
  write32(0xe000e100, 1);
  is_inconsistent = 1;
  is_inconsistent = 0;
  REG(0xe000e010) = REG(0x40000000) & 7;
}
