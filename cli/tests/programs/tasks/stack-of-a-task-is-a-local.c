// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: use-after-scope
#include "tasks.h"
TaskHandle_t xTaskCreateStatic(void (*)(void *), const char *, uint32_t, void *, UBaseType_t, StackType_t *, StaticTask_t *);
static void low(void *unused) {
  for (;;) {
    vTaskDelay(10);
  }
}
static void create(void) {
  static StaticTask_t task;
  StackType_t stack[64];
  xTaskCreateStatic(low, "low", 64, NULL, 1, stack, &task);
}
int main(void) {
  create();
  vTaskStartScheduler();
}
