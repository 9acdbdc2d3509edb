// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
#include "tasks.h"
static SemaphoreHandle_t is_full;
static int data;
static void low(void *unused) {
  data = 7;
  xSemaphoreGive(is_full);
  vTaskDelete(NULL);
}
static void high(void *unused) {
  xSemaphoreTake(is_full, portMAX_DELAY);
  check(data == 7);
  vTaskDelete(NULL);
}
int main(void) {
  is_full = xSemaphoreCreateBinary();
  START(low, 1);
  START(high, 2);
  vTaskStartScheduler();
}
