// expect: TRUE
// run: --target avr --device-memory 0x20-0xff
static void set(volatile char *port) { port[1] |= 1; }
int main(void) { *(volatile char *)0x25 |= 1, set((char *)0x23), set((char *)0x29); }
