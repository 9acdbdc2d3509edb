// expect: TRUE
// run: --target arm-none-eabi --interrupt handler --interrupt fault,nmi
void __VERIFIER_assert(int);
static volatile int flag;
void handler(void) { flag = 1; }
int main(void) {
  __asm__ volatile("cpsid i");
  flag = 0;
  __VERIFIER_assert(flag == 0);
}
void fault(void) {}
