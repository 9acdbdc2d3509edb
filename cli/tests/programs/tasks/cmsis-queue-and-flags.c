// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
#include "cmsis_os2.h"
void reach_error(void);
static osMessageQueueId_t queue;
static osThreadId_t receiver;
static void send(void *unused) {
  short item = 7;
  osMessageQueuePut(queue, &item, 0, 0);
  osThreadFlagsSet(receiver, 2);
}
static void receive(void *unused) {
  short item;
  if (osThreadFlagsWait(3, osFlagsWaitAny, osWaitForever) != 2) reach_error();
  if (osMessageQueueGet(queue, &item, NULL, 0) != osOK || item != 7) reach_error();
  if (osMessageQueueGet(queue, &item, NULL, 5) != osErrorTimeout) reach_error();
}
int main(void) {
  osKernelInitialize();
  queue = osMessageQueueNew(1, sizeof(short), NULL);
  receiver = osThreadNew(receive, NULL, NULL);
  osThreadNew(send, NULL, NULL);
  osKernelStart();
}
