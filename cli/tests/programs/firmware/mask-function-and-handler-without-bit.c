// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --steplimit 400M --interrupt uart,enable=0x40000000:0 --interrupt handler --interrupt-mask uart_off,uart_on
// output: may mask only some of the handlers
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static volatile int is_inconsistent;
void handler(void) { if (is_inconsistent) reach_error(); }
void uart(void) {}
void uart_off(void) { REG(0x40000000) &= ~1u; }
void uart_on(void) { REG(0x40000000) |= 1u; }
int main(void) {
  uart_off();
  is_inconsistent = 1;
  is_inconsistent = 0;
  uart_on();
}
