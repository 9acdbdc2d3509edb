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
  union {
    void (*code)(void);
    uint16_t halves[2];
  } vector = {handler};
  VECTOR[0] = vector.halves[0];
  VECTOR[1] = vector.halves[1];
  if (has_run) reach_error();
}
