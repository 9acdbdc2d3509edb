// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb start-up.s --steplimit 400M
// output: 'set_clock'
// output: possible out-of-bounds read
__attribute__((section(".fast"))) int counter;
static int mode, speeds[2];
void set_clock(void) { mode = 2; }
int main(void) { return speeds[mode] + counter; }
void restart(void) { main(); }
