// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb start-up.s --steplimit 400M
// output: whether the start-up code calls 'choose'
static int mode = 9, speeds[2];
__attribute__((constructor)) static void choose(void) { mode = 0; }
int main(void) { return speeds[mode]; }
