// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000
extern char _StackTop;
int main(void);
void reset(void) { main(); }
void (*const vectors[])(void) __attribute__((used, section(".isr_vector"))) = {(void (*)(void))&_StackTop, reset};
int main(void) { return *(volatile int *)0x40000000 & 1; }
