// expect: FALSE
// run: --target riscv32-unknown-elf --interrupt tick
// output: error[assertion]
// The first register is not mstatus, and the second is.
void __VERIFIER_assert(int);
static volatile int phase;

void tick(void) { __VERIFIER_assert(phase != 2); }

int main(void) {
  __asm__ volatile("csrci mstatus, 8");
  __asm__ volatile("csrw %0, %1" : : "i"(0xbc0), "r"(8));
  phase = 2;
  __asm__ volatile("csrs %0, %1" : : "i"(0x300), "r"(8));
}
