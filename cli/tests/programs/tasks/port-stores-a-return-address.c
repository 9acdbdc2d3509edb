// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --device-memory 0x40000000+4
// The function that the port puts on the stack of a new task is no interrupt handler.
#include "tasks.h"
static int is_never;
static void exit_error(void) { portDISABLE_INTERRUPTS(); }
StackType_t *pxPortInitialiseStack(StackType_t *top, void (*code)(void *), void *argument) {
  *--top = (StackType_t)exit_error;
  return top;
}
static void idle(void *unused) {
  for (;;) check(!is_never);
}
int main(void) {
  if (is_never) pxPortInitialiseStack(NULL, idle, NULL);
  START(idle, 1);
  vTaskStartScheduler();
}
