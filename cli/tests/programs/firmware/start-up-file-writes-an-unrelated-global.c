// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DSETS_MODE start-up.s
int boot_mode, speeds[2];
int main(void) { return speeds[boot_mode & 1]; }
