// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --interrupt uart --interrupt timer --interrupt-mask uart_off,uart_on,uart -DLIMIT=5
void reach_error(void);
#define REG(address) (*(volatile unsigned *)(address))
static volatile unsigned next;
void uart(void) { if (next >= 4) reach_error(); }
void timer(void) { if (next >= LIMIT) reach_error(); }
static void uart_off(void) { REG(0x40000000) = 0; }
static void uart_on(void) { REG(0x40000000) = 1; }
int main(void) {
  for (;;) {
    uart_off();
    if (++next == 4) next = 0;
    uart_on();
  }
}
