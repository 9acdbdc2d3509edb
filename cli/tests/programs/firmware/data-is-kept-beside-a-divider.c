// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000+0x100
// output: out-of-bounds
struct port { unsigned divider, length; };
static char frame[8];

static void receive(struct port *port) { port->length = *(volatile unsigned *)0x40000004 & 15; }

int main(void) {
  struct port port = {4, 0};
  receive(&port);
  return frame[port.length] / port.divider;
}
