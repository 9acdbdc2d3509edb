// expect: FALSE
// run: --target arm-none-eabi --interrupt tick
// output: error[assertion]
void __VERIFIER_assert(int);
static volatile int is_busy;

void tick(void) { __VERIFIER_assert(!is_busy); }

int main(void) {
  unsigned old;
  __asm__ volatile("mrs %0, basepri\n msr basepri, %1" : "=&r"(old) : "r"(0xa0) : "memory");
  is_busy = 1;
  __asm__ volatile("msr basepri, %0" : : "r"(old) : "memory");
  is_busy = 0;
}
