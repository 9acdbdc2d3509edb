// expect: UNKNOWN
// run: --target avr
// output: '__vector_1', which unmasks interrupts
__attribute__((interrupt)) void __vector_1(void) {}
int main(void) {}
