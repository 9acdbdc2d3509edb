// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DCONSTRUCTS start-up.s --steplimit 400M
// output: whether the start-up code calls 'finish'
static int mode = 9, speeds[2];
__attribute__((destructor)) static void finish(void) { speeds[mode] = 0; }
int main(void) { return 0; }
