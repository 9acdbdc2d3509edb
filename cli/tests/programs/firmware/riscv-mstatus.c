// expect: TRUE
// run: --target riscv32-unknown-elf --interrupt tick
void __VERIFIER_assert(int);
static int count, has_run;
void tick(void) { if (!has_run) has_run = 1, count += 10; }

int main(void) {
  unsigned old;
  __asm__ volatile("csrsi mstatus, 8");
  __asm__ volatile("csrrc %0, mstatus, %1" : "=r"(old) : "rK"(8));
  count++;
  __asm__ volatile("csrs mstatus, %0" : : "r"(old & 8));
  if (has_run) __VERIFIER_assert(count == 11);
}
