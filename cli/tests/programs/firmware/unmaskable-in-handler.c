// expect: FALSE
// run: --target arm-none-eabi --interrupt handler --interrupt fault,nmi
void __VERIFIER_assert(int);
static volatile int flag;
void handler(void) {
  flag = 1;
  flag = 0;
}
void fault(void) { __VERIFIER_assert(flag == 0); }
int main(void) {}
