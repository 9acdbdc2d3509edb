// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb start-up.s --timelimit 2s
// output: whether the start-up code calls 'choose'
static int mode = 9, speeds[2];
__attribute__((constructor)) static void choose(void) { mode = 0; }
int main(void) { return speeds[mode]; }
