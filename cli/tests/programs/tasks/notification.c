// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
#include "tasks.h"
static TaskHandle_t waiter;
static int data;
static void low(void *unused) {
  data = 7;
  xTaskNotifyGive(waiter);
  vTaskDelete(NULL);
}
static void high(void *unused) {
  check(ulTaskNotifyTake(pdTRUE, portMAX_DELAY) == 1 && data == 7);
  vTaskDelete(NULL);
}
int main(void) {
  START(low, 1);
  xTaskCreate(high, "high", 64, NULL, 2, &waiter);
  vTaskStartScheduler();
}
