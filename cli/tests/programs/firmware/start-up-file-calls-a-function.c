// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb start-up.s --steplimit 600M
// output: whether the start-up code calls 'set_clock'
static int divisor = 1;
void set_clock(void) { divisor = 0; }
int main(void) { return 100 / divisor; }
