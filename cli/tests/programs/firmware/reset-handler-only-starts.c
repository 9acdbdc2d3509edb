// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
// output: the start-up code only initialises static objects
// output: no interrupt handler runs
static int frequency = 8;
int main(void);
void reset(void) { main(); }
__attribute__((used, section(".isr_vector"))) void (*const vectors[])(void) = {reset};
int main(void) { return 80 / frequency; }
