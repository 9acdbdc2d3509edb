// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
// output: result of inline assembly
// Without `&`, the first instruction may overwrite `given`.
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
int main(void) {
  unsigned one, two, given = REG(0x40000000);
  __asm volatile("mov %0, #1\n mov %1, %2" : "=r"(one), "=r"(two) : "r"(given));
  if (two != given) reach_error();
}
