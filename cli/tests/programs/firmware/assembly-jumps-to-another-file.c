// expect: UNKNOWN
// run: --target arm-none-eabi
// output: inline assembly that jumps to the label 'elsewhere'
int main(void) { __asm volatile("b elsewhere"); }
