#include "tasks.h"
static UBaseType_t tasks;
void vTaskStartScheduler(void) { tasks++; }
UBaseType_t uxTaskGetNumberOfTasks(void) { return tasks; }
