// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 --steplimit 400M
// output: the register of a divider
static unsigned divider(void) { return *(volatile unsigned *)0x40000004 & 63; }
int main(void) { return 16000000 / divider(); }
