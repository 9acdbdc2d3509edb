// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DSETS_MODE start-up.s --steplimit 400M
// output: may write to 'boot_mode'
int boot_mode, speeds[2];
int main(void) { return speeds[boot_mode]; }
