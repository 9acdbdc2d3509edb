// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail --device-memory 0x40000000+4 --priority-bits 4 --interrupt uart,irq=5
// output: the handler 'uart'
#include "tasks.h"
UBaseType_t uxQueueMessagesWaiting(QueueHandle_t);
static QueueHandle_t queue;
static unsigned count;
void uart(void) { count = 0; }
static void low(void *unused) {
  for (;;) {
    portDISABLE_INTERRUPTS();
    uxQueueMessagesWaiting(queue);
    count++;
    portENABLE_INTERRUPTS();
  }
}
int main(void) {
  queue = xQueueCreate(2, 1);
  UART_PRIORITY = 0x60;
  START(low, 1);
  ENABLE_UART();
  vTaskStartScheduler();
}
