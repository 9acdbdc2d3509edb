// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
#include "tasks.h"
static SemaphoreHandle_t lock;
static unsigned count;
static void low(void *unused) {
  for (;;) {
    xSemaphoreTake(lock, portMAX_DELAY);
    count++;
    xSemaphoreGive(lock);
  }
}
static void high(void *unused) {
  for (;;) {
    xSemaphoreTake(lock, portMAX_DELAY);
    count = 0;
    xSemaphoreGive(lock);
    vTaskDelay(10);
  }
}
int main(void) {
  lock = xSemaphoreCreateMutex();
  START(low, 1);
  START(high, 2);
  vTaskStartScheduler();
}
