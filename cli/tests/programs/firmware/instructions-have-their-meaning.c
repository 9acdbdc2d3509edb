// expect: TRUE
// run: --target arm-none-eabi
void __VERIFIER_assert(int);
unsigned nondet_unsigned(void);

#define APPLY(mnemonic, operand) ({ unsigned result; __asm__(mnemonic " %0, %1" : "=r"(result) : "r"(operand)); result; })

int main(void) {
  unsigned ready = nondet_unsigned();
  if (ready > 0 && ready < 16) __VERIFIER_assert(31 - APPLY("clz", ready) < 4);
  __VERIFIER_assert(APPLY("clz", 0u) == 32);
  __VERIFIER_assert(APPLY("rev", 0x11223344u) == 0x44332211);
  __VERIFIER_assert(APPLY("rbit", 0x80000006u) == 0x60000001);

  short samples[2] = {0, 0};
  int loaded;
  __asm__ volatile("strh %0, [%1, #2]" : : "r"(0x1fffe), "r"(samples));
  __asm__ volatile("ldrsh %0, [%1]" : "=r"(loaded) : "r"(samples + 1));
  __VERIFIER_assert(samples[0] == 0 && loaded == -2);
}
