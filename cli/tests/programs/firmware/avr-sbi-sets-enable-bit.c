// expect: FALSE
// run: --target avr --interrupt handler,enable=0x3d:0
void reach_error(void);
static volatile int is_inconsistent;
void handler(void) { if (is_inconsistent) reach_error(); }
int main(void) {
  __asm volatile("sei");
  __asm volatile("sbi 0x1d, 0");
  is_inconsistent = 1;
  is_inconsistent = 0;
  *(volatile char *)0x3d = 1;
}
