// expect: FALSE
// run: --target arm-none-eabi --interrupt handler,nmi --critical-section lock,unlock
void __VERIFIER_assert(int);
static volatile int flag;
static void lock(void) {}
static void unlock(void) {}
void handler(void) { __VERIFIER_assert(flag == 0); }
int main(void) {
  lock();
  flag = 1;
  flag = 0;
  unlock();
}
