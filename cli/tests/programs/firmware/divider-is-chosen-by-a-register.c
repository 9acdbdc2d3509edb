// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 --steplimit 400M
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 --steplimit 400M -DBY_ARRAY
// output: the register of a divider
#define REGISTERS ((volatile unsigned *)0x40000000)
static unsigned settings[4];

static void save(void) {
  for (int at = 0; at < 4; at++) settings[at] = REGISTERS[at];
}

static unsigned frequency(void) {
  switch (REGISTERS[1] & 3) {
    case 0: return 8;
    case 1: return 16;
    case 2: return 72;
    default: return 0;  // reserved
  }
}

int main(void) {
#ifdef BY_ARRAY
  save();
  return 1000 / settings[1];
#else
  return 1000 / frequency();
#endif
}
