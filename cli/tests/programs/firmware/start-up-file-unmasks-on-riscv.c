// expect: UNKNOWN
// run: --cc clang --target=riscv32-unknown-elf -march=rv32imac start-up-riscv.s --steplimit 400M
// output: whether the start-up code leaves interrupts masked
static int count, *next;
__attribute__((interrupt)) void uart(void) { *next = 1; }
int main(void) {
  next = &count;
  __asm volatile("csrsi mstatus, 8");
  for (;;) {}
}
