// expect: UNKNOWN
// run: --target arm-none-eabi --interrupt tick --steplimit 400M
// output: whether its priority lets a handler run
void __VERIFIER_assert(int);
static volatile int is_busy;

void tick(void) { __VERIFIER_assert(!is_busy); }

int main(void) {
  unsigned old;
  __asm__ volatile("mrs %0, basepri\n msr basepri, %1" : "=&r"(old) : "r"(0xa0) : "memory");
  is_busy = 1;
  is_busy = 0;
  __asm__ volatile("msr basepri, %0" : : "r"(old) : "memory");
}
