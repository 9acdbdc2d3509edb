// expect: TRUE
// run: --target riscv32-unknown-elf --interrupt tick
// The register is not mstatus, so the handler stays masked.
void __VERIFIER_assert(int);
static volatile int phase;

void tick(void) { __VERIFIER_assert(phase != 2); }

int main(void) {
  __asm__ volatile("csrci mstatus, 8");
  __asm__ volatile("csrw %0, %1" : : "i"(0xbc0), "r"(8));
  phase = 2;
}
