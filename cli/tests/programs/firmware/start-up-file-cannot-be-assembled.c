// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DTABLE=, start-up.s --steplimit 400M
// output: which cannot be assembled
int main(void) { return 0; }
