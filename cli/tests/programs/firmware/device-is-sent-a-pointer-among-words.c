// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000
#include <stdint.h>
void reach_error(void);
static uint32_t answer;
static struct { uint32_t code, *buffer; } command = {1, &answer};
static void send(const uint32_t *words, int count) {
  for (int i = 0; i < count; i++) *(volatile uint32_t *)0x40000000 = words[i];
}
int main(void) {
  send((const uint32_t *)&command, 2);
  if (answer) reach_error();
}
