// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail --checks assertions --steplimit 3G --device-memory 0x40000000+4 --priority-bits 4 --interrupt uart,irq=5
// output: task 'monitor'
// A handler must deliver a scrambled keyword, and then a delay must end between two stores.
#include "tasks.h"
static QueueHandle_t queue;
static volatile int lower, upper;
void uart(void) {
  char byte = UART_DATA;
  xQueueSendFromISR(queue, &byte, NULL);
}
static void shell(void *unused) {
  for (;;) {
    char line[5], byte;
    for (int i = 0; i < 5; i++) {
      while (!xQueueReceive(queue, &byte, portMAX_DELAY)) continue;
      line[i] = byte ^ 0x15;
    }
    if (line[0] == 'R' && line[1] == 'A' && line[2] == 'I' && line[3] == 'S' && line[4] == 'E') {
      lower = 10;
      upper = 20;
    }
  }
}
static void monitor(void *unused) {
  for (;;) {
    vTaskDelay(5);
    check(lower <= upper);
  }
}
int main(void) {
  queue = xQueueCreate(2, 1);
  UART_PRIORITY = 0x60;
  START(shell, 1);
  START(monitor, 2);
  ENABLE_UART();
  vTaskStartScheduler();
}
