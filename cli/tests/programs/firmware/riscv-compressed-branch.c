// expect: UNKNOWN
// run: --target riscv32-unknown-elf --steplimit 400M
// output: inline assembly
void reach_error(void);
int main(void) {
  unsigned value = 0;
  __asm volatile("c.beqz %0, 1f\n li %0, 1\n1:" : "+r"(value));
  if (value != 1) reach_error();
}
