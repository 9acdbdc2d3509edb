// expect: TRUE
// run: --target arm-none-eabi --interrupt tick
// output: the only interrupt handlers are 'tick'
// output: interrupts start unmasked
void __VERIFIER_assert(int);
static int count, has_run;
void tick(void) { if (!has_run) has_run = 1, count += 10; }

int main(void) {
  __asm__ volatile("cpsid i" ::: "memory");
  count++;
  __asm__ volatile("cpsie i" ::: "memory");
  if (has_run) __VERIFIER_assert(count == 11);
}
