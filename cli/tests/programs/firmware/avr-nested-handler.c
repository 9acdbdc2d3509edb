// expect: FALSE
// run: --target avr
// output: __vector_1() interrupts after
// The handler unmasks interrupts, and so may interrupt itself.
volatile unsigned char depth, saved[2];
__attribute__((signal)) void __vector_1(void) {
  saved[depth++] = 1;
  __asm__ volatile("sei");
  depth--;
}
int main(void) {}
