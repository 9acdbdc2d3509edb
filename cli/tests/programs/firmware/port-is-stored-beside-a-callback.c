// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000
#include <stdint.h>
static void done(int pin) {}
static struct pin { volatile uint32_t *port; void (*callback)(int); } pins[] = {
  {(volatile uint32_t *)0x40000400, done},
  {(volatile uint32_t *)0x40000800, done},
};
int main(void) {
  struct pin *pin = &pins[*(volatile uint32_t *)0x40000000 & 1];
  *(volatile uint32_t *)0x40000004 = ((uint32_t)pin->port - 0x40000400) / 0x400;
  *(volatile uint32_t *)0x40000008 = (uint32_t)&pin->port[1];
  pin->callback(0);
}
