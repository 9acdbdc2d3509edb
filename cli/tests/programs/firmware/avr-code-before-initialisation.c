// expect: UNKNOWN
// run: --target avr --device-memory 0x20-0xff
// output: may precede its initialisation
void reach_error(void);
unsigned char warm;
__attribute__((naked, used, section(".init3"))) void early(void) { warm = 1; }
int main(void) { if (warm) reach_error(); }
