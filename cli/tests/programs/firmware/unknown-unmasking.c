// expect: UNKNOWN
// run: --target arm-none-eabi --interrupt tick --checks assertions
// output: may unmask interrupts by 'msr'
void __VERIFIER_assert(int);
static int count, has_run;
void tick(void) { if (!has_run) has_run = 1, count += 10; }

int main(void) {
  __asm__("cpsid i");
  __asm__("subs r0, r0; msr primask, r0");
  count++;
  if (has_run) __VERIFIER_assert(count == 11);
}
