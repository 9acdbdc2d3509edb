// expect: FALSE
// run: --target arm-none-eabi --interrupt tick,irq=37 --device-memory 0xe000e000+0x1000 --stop-on-fail
// run: --target arm-none-eabi --interrupt tick --device-memory 0xe000e000+0x1000 --stop-on-fail
// output: null pointer dereference
static int value, *target;
void tick(void) { *target = 1; }
static void set(unsigned base, int irq) { ((volatile unsigned *)base)[irq >> 5] = 1u << (irq & 31); }

int main(void) {
  set(0xe000e100, 5);
  target = &value;
  set(0xe000e100, 37);
  set(0xe000e180, 36);
  target = 0;
}
