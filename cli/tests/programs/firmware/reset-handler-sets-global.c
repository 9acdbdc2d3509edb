// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
// output: may set 'frequency' before the entry function
static int frequency;
int main(void);
void reset(void) {
  frequency = 8;
  main();
}
__attribute__((used, section(".isr_vector"))) void (*const vectors[])(void) = {reset};
int main(void) { return 80 / frequency; }
