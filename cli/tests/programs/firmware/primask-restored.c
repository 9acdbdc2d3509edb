// expect: FALSE
// run: --target arm-none-eabi --interrupt tick
// output: tick() interrupts
void __VERIFIER_assert(int);
static int count, has_run;
void tick(void) { if (!has_run) has_run = 1, count += 10; }
static unsigned save(void) {
  unsigned key;
  __asm__ volatile("MRS %0, primask" : "=r"(key));
  __asm__ volatile("cpsid i" ::: "memory");
  return key;
}
static void restore(unsigned key) { __asm__ volatile("MSR primask, %0" : : "r"(key) : "memory"); }

int main(void) {
  restore(save());
  count++;
  if (has_run) __VERIFIER_assert(count == 11);
}
