// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DSETS_MODE start-up.s --steplimit 400M
// output: may write to 'settings'
static struct { int mode, flags; } settings;
extern __typeof__(settings) boot_mode __attribute__((alias("settings")));
int speeds[2];
int main(void) { return speeds[settings.mode]; }
