// expect: TRUE
// run: --target riscv32-unknown-elf
void start(void) __attribute__((naked)) __attribute__((section(".init")));
void start(void) { __asm volatile("j main"); }
int main(void) {
  int pair[2] = {0};
  return pair[1];
}
