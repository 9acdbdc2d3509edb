// expect: FALSE
// run: --target riscv32-unknown-elf --interrupt tick
void __VERIFIER_assert(int);
static int count, has_run;
void tick(void) { if (!has_run) has_run = 1, count += 10; }

int main(void) {
  __asm__ volatile("csrci mstatus, 8; csrsi mstatus, 8");
  count++;
  if (has_run) __VERIFIER_assert(count == 11);
}
