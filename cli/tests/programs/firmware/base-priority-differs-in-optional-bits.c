// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --interrupt urgent,irq=0 -DOWN=0x40 -DLEVEL=0x50 --steplimit 1500M
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --interrupt urgent,irq=0 -DOWN=0xc0 -DLEVEL=5 --steplimit 1500M
// output: --priority-bits
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
#define PRIORITY ((volatile unsigned char *)0xe000e400)
static volatile unsigned next;
void urgent(void) { if (next >= 4) reach_error(); }
static void set_mask(unsigned level) { __asm volatile("msr basepri, %0" ::"r"(level) : "memory"); }
int main(void) {
  PRIORITY[0] = OWN;
  REG(0xe000e100) = 1;
  for (;;) {
    set_mask(LEVEL);
    if (++next == 4) next = 0;
    set_mask(0);
  }
}
