// expect: UNKNOWN
// run: --target arm-none-eabi --steplimit 400M
// output: whether the static objects get their values after 'SystemInit'
static int mode = 9, speeds[2];
void by_default(void) { mode = 0; }
void SystemInit(void) __attribute__((weak, alias("by_default")));
int main(void) { return speeds[mode]; }
