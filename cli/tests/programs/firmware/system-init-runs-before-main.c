// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000
// output: Assumed: the start-up code calls only 'SystemInit', once, before the entry function
#define CLOCK_SOURCE (*(volatile unsigned *)0x40000000)
static const unsigned dividers[3] = {1, 2, 4};
void SystemInit(void) { CLOCK_SOURCE = dividers[CLOCK_SOURCE & 3]; }
int main(void) { return 0; }
