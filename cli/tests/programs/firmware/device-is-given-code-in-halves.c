// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x100
// output: a part of the address of code
#include <stdint.h>
void reach_error(void);
#define VECTOR ((volatile uint16_t *)0x40000000)
static volatile int has_run;
static void handler(void) { has_run = 1; }
int main(void) {
  handler();
  has_run = 0;
  VECTOR[0] = (uint32_t)handler;
  VECTOR[1] = (uint32_t)handler >> 16;
  if (has_run) reach_error();
}
