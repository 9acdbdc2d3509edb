// SPDX-License-Identifier: Apache-2.0
// What these tests need of the interface of FreeRTOS, for a Cortex-M3. The kernel's mask has the priority 0x50.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifndef configUSE_PREEMPTION
#define configUSE_PREEMPTION 1
#endif
#define configUSE_TIME_SLICING 1
#define configUSE_IDLE_HOOK 0
#define configMAX_PRIORITIES 8
#define configTOTAL_HEAP_SIZE 4096
#define configMINIMAL_STACK_SIZE 64
#define configSUPPORT_STATIC_ALLOCATION 0
#define configSUPPORT_DYNAMIC_ALLOCATION 1
#define configTASK_NOTIFICATION_ARRAY_ENTRIES 1
#define configTIMER_TASK_PRIORITY 4
#define configTIMER_TASK_STACK_DEPTH 64
#define configTIMER_QUEUE_LENGTH 4
#define INCLUDE_vTaskSuspend 1
#define INCLUDE_xTimerPendFunctionCall 0

typedef long BaseType_t;
typedef unsigned long UBaseType_t;
typedef uint32_t TickType_t, StackType_t;
typedef struct { void *words[20]; } StaticTask_t, StaticQueue_t, StaticTimer_t;
typedef void *TaskHandle_t, *QueueHandle_t, *SemaphoreHandle_t, *TimerHandle_t;

#define pdFALSE 0
#define pdTRUE 1
#define pdFAIL 0
#define pdPASS 1
#define errCOULD_NOT_ALLOCATE_REQUIRED_MEMORY (-1)
#define portBYTE_ALIGNMENT 8
#define portCONFIGURE_TIMER_FOR_RUN_TIME_STATS()
#define portMAX_DELAY ((TickType_t)-1)

static inline uint32_t swap_basepri(uint32_t value) {
  uint32_t old;
  __asm volatile("mrs %0, basepri\n msr basepri, %1" : "=&r"(old) : "r"(value));
  return old;
}

#define portDISABLE_INTERRUPTS() swap_basepri(0x50)
#define portENABLE_INTERRUPTS() swap_basepri(0)
#define portSET_INTERRUPT_MASK_FROM_ISR() swap_basepri(0x50)
#define portCLEAR_INTERRUPT_MASK_FROM_ISR(old) swap_basepri(old)
#define portENTER_CRITICAL vPortEnterCritical
#define portEXIT_CRITICAL vPortExitCritical
void vPortEnterCritical(void);
void vPortExitCritical(void);

void *pvPortMalloc(size_t);
void vPortFree(void *);
