// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: deadlock
#include "tasks.h"
static SemaphoreHandle_t bus, log;
static void low(void *unused) {
  for (;;) {
    xSemaphoreTake(bus, portMAX_DELAY);
    xSemaphoreTake(log, portMAX_DELAY);
    xSemaphoreGive(log);
    xSemaphoreGive(bus);
    vTaskDelay(10);
  }
}
static void high(void *unused) {
  for (;;) {
    xSemaphoreTake(log, portMAX_DELAY);
    xSemaphoreTake(bus, portMAX_DELAY);
    xSemaphoreGive(bus);
    xSemaphoreGive(log);
    vTaskDelay(10);
  }
}
int main(void) {
  bus = xSemaphoreCreateMutex();
  log = xSemaphoreCreateMutex();
  START(low, 1);
  START(high, 2);
  vTaskStartScheduler();
}
