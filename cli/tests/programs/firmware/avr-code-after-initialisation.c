// expect: FALSE
// run: --target avr --device-memory 0x20-0xff
void reach_error(void);
unsigned char warm;
__attribute__((naked, used, section(".init5"))) void early(void) { warm = 1; }
int main(void) { if (warm) reach_error(); }
