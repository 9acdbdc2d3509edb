// expect: UNKNOWN
// run: --target avr
// output: interrupt handler that unmasks interrupts
int table[2], i;
__attribute__((signal)) void __vector_1(void) { __asm__("sei"); table[i] = 1; }
int main(void) {}
