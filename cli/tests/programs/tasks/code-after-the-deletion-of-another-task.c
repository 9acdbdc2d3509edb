// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --verbose --steplimit 1G
// output: the deletion of another task
// no-output: proved [out-of-bounds-write] `counts
#include "tasks.h"
static TaskHandle_t worker;
static char counts[2];
static void work(void *unused) {
  for (;;) vTaskDelay(1);
}
static void stop(void *unused) {
  int index = 0;
  if (worker) vTaskDelete(worker), index = 2;
  counts[index] = 1;
  for (;;) vTaskDelay(1);
}
int main(void) {
  xTaskCreate(work, "work", 100, 0, 1, &worker);
  START(stop, 1);
  vTaskStartScheduler();
}
