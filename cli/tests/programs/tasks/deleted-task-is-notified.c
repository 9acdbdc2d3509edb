// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: precondition
#include "tasks.h"
static TaskHandle_t waiter;
static void low(void *unused) {
  xTaskNotifyGive(waiter);
  vTaskDelete(NULL);
}
static void high(void *unused) {
  vTaskDelete(NULL);
}
int main(void) {
  START(low, 1);
  xTaskCreate(high, "high", 64, NULL, 2, &waiter);
  vTaskStartScheduler();
}
