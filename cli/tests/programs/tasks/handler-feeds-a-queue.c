// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail --device-memory 0x40000000+4 --priority-bits 4 --interrupt uart,irq=5
#include "tasks.h"
static QueueHandle_t queue;
static char line[4];
void uart(void) {
  char byte = UART_DATA;
  xQueueSendFromISR(queue, &byte, NULL);
}
static void low(void *unused) {
  for (unsigned length = 0;;) {
    char byte;
    if (!xQueueReceive(queue, &byte, portMAX_DELAY)) continue;
    if (length >= sizeof line) length = 0;
    line[length++] = byte;
  }
}
int main(void) {
  queue = xQueueCreate(2, 1);
  UART_PRIORITY = 0x60;
  START(low, 1);
  ENABLE_UART();
  vTaskStartScheduler();
}
