// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DSETS_MODE start-up.s --steplimit 400M
// output: may write to 'mode'
static int mode, speeds[2];
int *const boot_mode = &mode;
int main(void) { return speeds[mode]; }
