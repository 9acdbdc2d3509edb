// expect: FALSE
// run: --32
// run: --target arm-none-eabi
// output: no object is at 0x40021018; if a device is, declare it with --device-memory
int main(void) { *(volatile unsigned *)0x40021018 |= 16; }
