// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000+6
// output: invalid pointer
static void clear(volatile unsigned *reg) { reg[1] = 0; }
int main(void) { clear((unsigned *)0x40000000); }
