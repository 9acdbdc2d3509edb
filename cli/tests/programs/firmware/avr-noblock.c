// expect: FALSE
// run: --target avr
// output: __vector_1() interrupts after
// avr-gcc begins such a handler with `sei`.
volatile unsigned char depth, saved[2];
__attribute__((interrupt)) void __vector_1(void) {
  saved[depth++] = 1;
  depth--;
}
int main(void) {}
