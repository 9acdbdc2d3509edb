// expect: TRUE
// run: --target arm-none-eabi --device-memory 0xe000e000+0x1000 --interrupt handler,priority=2 --interrupt handler,irq=0
static int count, *next;
void handler(void) { *next = 1; }
int main(void) {
  next = &count;
  *(volatile unsigned *)0xe000e100 = 1;
  for (;;) {}
}
