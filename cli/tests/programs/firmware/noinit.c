// expect: FALSE
// run: --target avr
__attribute__((section(".noinit"))) unsigned char boots;
char table[4];
int main(void) { return table[boots]; }
