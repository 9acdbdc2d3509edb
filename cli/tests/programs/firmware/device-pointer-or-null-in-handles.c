// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --device-memory 0x40000000-0x5fffffff
// As in a vendor's HAL, each handle holds the address of its registers, and is zero until it is opened.
#include <stdint.h>
#define INPUT (*(volatile uint32_t *)0x40000000)
struct registers { volatile uint32_t control, data; };
struct port { struct registers *registers; unsigned sent; };
static struct port ports[32];

int main(void) {
  for (;;) {
    unsigned number = INPUT & 31;
    struct port *port = &ports[number];
    if (INPUT & 1)
      port->registers = (struct registers *)(0x40004000 + 0x400 * number);
    else if (port->registers)
      port->registers->data = port->sent++;
  }
}
