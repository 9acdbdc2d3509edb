// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 --steplimit 400M
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 --steplimit 400M -DBY_POINTER
// output: the register of a divider
struct clocks { unsigned crystal, divider; };

static void read_clocks(struct clocks *clocks, volatile unsigned *registers) {
#ifdef BY_POINTER
  clocks->divider = registers[1] & 63;
#else
  clocks->divider = *(volatile unsigned *)0x40000004 & 63;
#endif
}

static unsigned frequency(const struct clocks *clocks) { return clocks->crystal / clocks->divider; }

int main(void) {
  struct clocks clocks = {16000000, 1};
  read_clocks(&clocks, (volatile unsigned *)0x40000000);
  return frequency(&clocks);
}
