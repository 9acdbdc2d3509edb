// expect: TRUE
// run: --target riscv32-unknown-elf
static volatile unsigned char index, counts[2];
__attribute__((interrupt)) void handler(void) {
  __asm volatile("csrrw sp, mscratch, sp");
  index = 1;
  __asm volatile("csrrw sp, mscratch, sp");
}
int main(void) {
  for (;;) counts[index] = 1;
}
