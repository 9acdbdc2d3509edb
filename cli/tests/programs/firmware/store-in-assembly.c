// expect: FALSE
// run: --target riscv32-unknown-elf
// output: error[assertion]
void __VERIFIER_assert(int);

static void write32(volatile void *base, unsigned value) {
  __asm__ volatile("sw %0, 4(%1)" : : "r"(value), "r"(base));
}

static volatile unsigned words[2];

int main(void) {
  write32(words, 1);
  __VERIFIER_assert(words[1] == 0);
}
