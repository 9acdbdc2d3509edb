// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: data race
#include "tasks.h"
static SemaphoreHandle_t lock;
static unsigned count;
static void low(void *unused) {
  for (;;) {
    xSemaphoreTake(lock, portMAX_DELAY);
    vTaskDelay(10);
    count++;
    xSemaphoreGive(lock);
  }
}
static void high(void *unused) {
  for (;;) {
    int is_taken = xSemaphoreTake(lock, 5);
    count = 0;
    if (is_taken) xSemaphoreGive(lock);
    vTaskDelay(10);
  }
}
int main(void) {
  lock = xSemaphoreCreateMutex();
  START(low, 1);
  START(high, 2);
  vTaskStartScheduler();
}
