// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail --steplimit 600M
// output: their delays
#include "tasks.h"
static SemaphoreHandle_t is_done;
static void low(void *unused) {
  vTaskDelay(1);
  xSemaphoreGive(is_done);
  vTaskDelete(NULL);
}
static void high(void *unused) {
  check(xSemaphoreTake(is_done, 1000));
  vTaskDelete(NULL);
}
int main(void) {
  is_done = xSemaphoreCreateBinary();
  START(low, 1);
  START(high, 2);
  vTaskStartScheduler();
}
