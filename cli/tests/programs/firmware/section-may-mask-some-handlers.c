// expect: UNKNOWN
// run: --target arm-none-eabi --interrupt tick --interrupt tock --critical-section lock,unlock --steplimit 400M
// output: may mask only some of the handlers
void reach_error(void);
volatile int busy;
void lock(void) { __asm volatile("msr basepri, %0" ::"r"(0xa0)); }
void unlock(void) { __asm volatile("msr basepri, %0" ::"r"(0)); }
void tick(void) { if (busy) reach_error(); }
void tock(void) {}
int main(void) {
  lock();
  busy = 1;
  busy = 0;
  unlock();
}
