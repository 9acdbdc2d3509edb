// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --interrupt urgent,irq=0
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
#define PRIORITY ((volatile unsigned char *)0xe000e400)
static volatile unsigned next;
void urgent(void) { if (next >= 4) reach_error(); }
__attribute__((naked)) static unsigned raise_mask(void) {
  __asm volatile("mrs r0, basepri\n mov r1, %[level]\n msr basepri_max, r1\n bx lr" ::[level] "i"(0x80) : "r0", "r1");
  return 1;
}
__attribute__((naked)) static void restore_mask(unsigned old) { __asm volatile("msr basepri, r0\n bx lr"); }
int main(void) {
  PRIORITY[0] = 0xc0;
  REG(0xe000e100) = 1;
  for (;;) {
    unsigned outer = raise_mask();
    restore_mask(raise_mask());
    if (++next == 4) next = 0;
    restore_mask(outer);
    if (outer) reach_error();
  }
}
