// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DSETS_MODE start-up.s --steplimit 400M
// output: may write to 'boot_mode'
static int standard;
struct { int *chosen; } boot_mode = {&standard};
int main(void) { return *boot_mode.chosen; }
