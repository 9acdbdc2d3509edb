// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
#define REG(address) (*(volatile unsigned *)(address))
struct uart { volatile unsigned status, data; };
static struct port { struct uart *registers; unsigned char bytes[4]; } ports[2];
static void poll(struct port *port) { port->bytes[port->registers->status & 3] = port->registers->data; }
int main(void) {
  ports[0].registers = (struct uart *)0x40004400;
  ports[1].registers = (struct uart *)0x40013800;
  for (;;) poll(&ports[REG(0x40000000) & 1]);
}
