// expect: TRUE
// run: --target arm-none-eabi
static struct { unsigned core, bus; } clocks = {8, 8};
void SystemInit(void) { clocks.core = 72; }
int main(void) { return 1000 / clocks.core; }
