// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x100,0xe000e000+0x1000 --interrupt handler,irq=0 --steplimit 600M
// output: whether a device has been told to interrupt
#define EVENTS (*(volatile unsigned *)0x40000000)
#define MASK (*(volatile unsigned *)0x40000004)
static int count, *next;
void handler(void) {
  if (EVENTS & MASK) *next = 1;
}
int main(void) {
  *(volatile unsigned *)0xe000e100 = 1;
  next = &count;
  MASK = 1;
  for (;;) {}
}
