// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x100,0xe000e000+0x1000 --interrupt handler,irq=0 --steplimit 400M
// output: whether a device has been told to interrupt
struct uart { volatile unsigned events, mask; } *port;
static int count, *next;
void handler(void) {
  if (port->events & port->mask) *next = 1;
}
int main(void) {
  port = (struct uart *)0x40000000;
  port->mask = 0;
  *(volatile unsigned *)0xe000e100 = 1;
  next = &count;
  port->mask = 1;
  for (;;) {}
}
