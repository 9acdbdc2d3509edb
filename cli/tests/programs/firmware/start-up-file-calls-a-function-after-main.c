// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb start-up.s --steplimit 600M
// output: whether the start-up code calls
static int divisor = 1, result;
void power_off(void) { result = 100 / divisor; }
int main(void) { divisor = 0; }
