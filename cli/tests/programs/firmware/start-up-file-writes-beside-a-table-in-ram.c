// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DSETS_MODE start-up.s --steplimit 400M
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DLISTS_MODE start-up.s --steplimit 400M
// output: may write to 'boot_mode'
__attribute__((section(".ram_vector_table"))) unsigned vectors[48];
int boot_mode, speeds[2];
int main(void) { return speeds[boot_mode]; }
