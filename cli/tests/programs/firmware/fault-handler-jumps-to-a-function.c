// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000+4 --interrupt HardFault_Handler --interrupt BusFault_Handler
static unsigned char index, counts[2];
void report(unsigned *frame) {
  index = 1;
  for (;;) {}
}
__attribute__((naked)) void HardFault_Handler(void) {
  __asm volatile("tst lr, #4\n ite eq\n mrseq r0, msp\n mrsne r0, psp\n b report");
}
__attribute__((naked)) void BusFault_Handler(void) {
  __asm volatile("mrs r0, msp\n ldr r2, address\n bx r2\n address: .word report");
}
int main(void) {
  for (;;) counts[index] = 1;
}
