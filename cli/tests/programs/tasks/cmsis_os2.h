// SPDX-License-Identifier: Apache-2.0
// The types and constants of CMSIS-RTOS2 that its model needs, and the functions that these tests call.
#pragma once
#include <stddef.h>
#include <stdint.h>

typedef enum { osErrorISR = -6, osErrorParameter = -4, osErrorResource, osErrorTimeout, osError, osOK } osStatus_t;
typedef enum { osKernelInactive, osKernelReady, osKernelRunning, osKernelLocked } osKernelState_t;
typedef enum { osPriorityError = -1, osPriorityNone, osPriorityIdle, osPriorityNormal = 24, osPriorityISR = 56 } osPriority_t;
typedef int osTimerType_t, osTimerAttr_t, osEventFlagsAttr_t, osMemoryPoolAttr_t;
typedef void (*osThreadFunc_t)(void *), (*osTimerFunc_t)(void *);
typedef void *osThreadId_t, *osMutexId_t, *osSemaphoreId_t, *osMessageQueueId_t, *osTimerId_t, *osEventFlagsId_t, *osMemoryPoolId_t;

#define ATTRIBUTES const char *name; uint32_t attr_bits; void *cb_mem; uint32_t cb_size
typedef struct { ATTRIBUTES; } osMutexAttr_t, osSemaphoreAttr_t;
typedef struct { ATTRIBUTES; void *stack_mem; uint32_t stack_size; osPriority_t priority; } osThreadAttr_t;
typedef struct { ATTRIBUTES; void *mq_mem; uint32_t mq_size; } osMessageQueueAttr_t;

#define osWaitForever 0xffffffffu
enum { osFlagsWaitAny, osFlagsWaitAll, osFlagsNoClear };
enum { osMutexRecursive = 1, osMutexPrioInherit = 2, osMutexRobust = 8 };
#define osFlagsError 0x80000000u
#define osFlagsErrorTimeout ((uint32_t)osErrorTimeout)
#define osFlagsErrorResource ((uint32_t)osErrorResource)
#define osFlagsErrorParameter ((uint32_t)osErrorParameter)
#define osFlagsErrorISR ((uint32_t)osErrorISR)

osStatus_t osKernelInitialize(void);
osStatus_t osKernelStart(void);
osStatus_t osDelay(uint32_t);
osThreadId_t osThreadNew(osThreadFunc_t, void *, const osThreadAttr_t *);
uint32_t osThreadFlagsSet(osThreadId_t, uint32_t);
uint32_t osThreadFlagsWait(uint32_t, uint32_t, uint32_t);
osMutexId_t osMutexNew(const osMutexAttr_t *);
osStatus_t osMutexAcquire(osMutexId_t, uint32_t);
osStatus_t osMutexRelease(osMutexId_t);
osMessageQueueId_t osMessageQueueNew(uint32_t, uint32_t, const osMessageQueueAttr_t *);
osStatus_t osMessageQueuePut(osMessageQueueId_t, const void *, uint8_t, uint32_t);
osStatus_t osMessageQueueGet(osMessageQueueId_t, void *, uint8_t *, uint32_t);
