// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --interrupt urgent,irq=0 --interrupt counter,irq=1 -DFIRST=1 -DSECOND=3
// output: urgent() interrupts
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
#define PRIORITY ((volatile unsigned char *)0xe000e400)
static volatile unsigned next;
void urgent(void) { if (next >= 4) reach_error(); }
void counter(void) { if (++next == 4) next = 0; }
static void set_priority(int irq, unsigned level) { PRIORITY[irq] = level << 6; }
int main(void) {
  set_priority(0, FIRST);
  set_priority(1, SECOND);
  REG(0xe000e100) = 3;
  for (;;) {}
}
