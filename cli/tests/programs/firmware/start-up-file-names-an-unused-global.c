// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb -DSETS_MODE start-up.s
// run: --cc clang --target=arm-none-eabi -mcpu=cortex-m3 -DSETS_MODE start-up.s
// output: the vector table and the reset handler are those in start-up.s
int boot_mode[4];
int main(void) { return 0; }
