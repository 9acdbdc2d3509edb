// SPDX-License-Identifier: Apache-2.0
// The interface of FreeRTOS from version 9 on, after "FreeRTOS.h" and kernel.c. The functions have the names into which
// the macros of each version expand. Source: the FreeRTOS Reference Manual, version 10.0.0.

void vApplicationIdleHook(void);
void vApplicationTickHook(void);
void vApplicationDaemonTaskStartupHook(void);
void vApplicationGetIdleTaskMemory(void *task, void *stack, void *depth);
void vApplicationGetTimerTaskMemory(void *task, void *stack, void *depth);

#ifdef RTOS_UNSUPPORTED
#elif !defined configSUPPORT_STATIC_ALLOCATION
#define RTOS_UNSUPPORTED "a version of FreeRTOS before 9"
#elif portUSING_MPU_WRAPPERS
#define RTOS_UNSUPPORTED "FreeRTOS with a memory protection unit"
#elif configNUMBER_OF_CORES > 1 || configNUM_CORES > 1 || portNUM_PROCESSORS > 1
#define RTOS_UNSUPPORTED "FreeRTOS on several cores"
#endif

static __rtos_wait __rtos_wait_of(TickType_t ticks) {
  if (ticks != portMAX_DELAY) return sizeof ticks > 4 && ticks > 0xffffffff ? RTOS_VERY_LONG : (__rtos_wait)ticks;
  return INCLUDE_vTaskSuspend ? RTOS_FOREVER : RTOS_VERY_LONG;
}

// ---- Critical sections ----
// Before the scheduler starts, the end of one leaves interrupts masked.

#ifndef RTOS_UNSUPPORTED
static _Thread_local unsigned __rtos_critical_sections = 0;

void vPortEnterCritical(void) {
  if (__rtos_kind != RTOS_KIND_TASK) __invalid_argument();
  portDISABLE_INTERRUPTS();
  __rtos_critical_sections += 1;
}

void vPortExitCritical(void) {
  if (__rtos_critical_sections == 0) __invalid_argument();
  __rtos_critical_sections -= 1;
  if (__rtos_critical_sections == 0 && __rtos_is_started) portENABLE_INTERRUPTS();
}

void vTaskEnterCritical(void) { vPortEnterCritical(); }
void vTaskExitCritical(void) { vPortExitCritical(); }

// Begins a function that only tasks may call. The real one has a critical section, which may leave another mask.
static void __rtos_from_task(void) {
  if (__rtos_kind != RTOS_KIND_TASK) __invalid_argument();
#if __ARM_ARCH_PROFILE != 'M'
  // Other ports switch tasks by a trap, which no mask holds back.
  if (__rtos_is_started && __rtos_is_masked) __interfering("a call of the kernel within a critical section on this processor");
#endif
  if (!__rtos_is_started || __rtos_is_masked) {
    portENTER_CRITICAL();
    portEXIT_CRITICAL();
  }
}

// Begins a function for handlers. One that the kernel's mask does not hold back would corrupt the kernel.
static void __rtos_from_handler(void) {
  if (__rtos_kind != RTOS_KIND_HANDLER) return;
  UBaseType_t saved = portSET_INTERRUPT_MASK_FROM_ISR();
  __rtos_check_caller_priority();
  portCLEAR_INTERRUPT_MASK_FROM_ISR(saved);
}

// Tells a handler that it may have woken a task which is more urgent than the one that it has interrupted.
static BaseType_t __rtos_may_have_woken(int has_succeeded, BaseType_t *is_woken) {
  if (has_succeeded && is_woken && __rtos_is_started && __choose_timeout()) {
    __over_approximate("whether a handler wakes a more urgent task");
    RTOS_STORE(is_woken, BaseType_t, pdTRUE);
  }
  return has_succeeded;
}

void vTaskSuspendAll(void) {
  if (__rtos_kind != RTOS_KIND_TASK) __invalid_argument();
  __rtos_lock_scheduler();
}

BaseType_t xTaskResumeAll(void) {
  __rtos_from_task();
  if (__rtos_scheduler_locks <= __rtos_is_masked) __invalid_argument();
  __rtos_unlock_scheduler();
  return __unmodelled_bool();
}

// taskSCHEDULER_SUSPENDED is 0, taskSCHEDULER_NOT_STARTED 1, and taskSCHEDULER_RUNNING 2.
BaseType_t xTaskGetSchedulerState(void) {
  __rtos_synchronise();
  if (!__rtos_is_started) return 1;
  if (__rtos_kind != RTOS_KIND_TASK) return __rtos_scheduler_lock && __unmodelled_bool() ? 0 : 2;
  return __rtos_scheduler_locks > __rtos_is_masked ? 0 : 2;
}

// ---- The heap ----
// It stands for those that divide one array of configTOTAL_HEAP_SIZE bytes. Each block is an object of its own.

#if RTOS_REPLACES_HEAP && defined configTOTAL_HEAP_SIZE
void __free_block(void *block);
void vApplicationMallocFailedHook(void);

// The most bytes that a block takes besides its own: a header, padding, and a rest that is too small for another block.
#define RTOS_BLOCK_OVERHEAD (6 * sizeof(void *) + portBYTE_ALIGNMENT)

// The bytes that are certainly left in one piece, and the most that may be left.
static __SIZE_TYPE__ __rtos_least_free = configTOTAL_HEAP_SIZE - RTOS_BLOCK_OVERHEAD;
static __SIZE_TYPE__ __rtos_most_free = configTOTAL_HEAP_SIZE;

void *pvPortMalloc(size_t size) {
  vTaskSuspendAll();
  int fails = size == 0 || size > __rtos_most_free;
  int fits = !fails && size + RTOS_BLOCK_OVERHEAD <= __rtos_least_free;
  if (!fails && !fits && __choose_allocation_failure()) {
    __over_approximate("how much of the kernel's heap is left");
    fails = 1;
  }
  if (!fails) {
    __rtos_least_free = fits ? __rtos_least_free - size - RTOS_BLOCK_OVERHEAD : 0;
    __rtos_most_free -= size;
  }
  xTaskResumeAll();
  if (!fails) return __new_block(size, portBYTE_ALIGNMENT);
#if configUSE_MALLOC_FAILED_HOOK
  vApplicationMallocFailedHook();
#endif
  return 0;
}

void vPortFree(void *block) {
  if (!block) return;
  vTaskSuspendAll();
  __rtos_most_free = configTOTAL_HEAP_SIZE;
  xTaskResumeAll();
  __free_block(block);
}

size_t xPortGetFreeHeapSize(void) { return __unmodelled_size_t(); }
size_t xPortGetMinimumEverFreeHeapSize(void) { return __unmodelled_size_t(); }
#endif

// ---- Tasks ----
// The kernel takes its blocks from the heap, which decides whether a creation fails. The model does not use them.

enum __rtos_service { RTOS_NO_SERVICE, RTOS_IDLE_SERVICE, RTOS_TIMER_SERVICE };

// The function of a task must not return.
static void __rtos_call_task(struct __rtos_task *task) {
#if configUSE_IDLE_HOOK
  while (task->service == RTOS_IDLE_SERVICE) {
    vApplicationIdleHook();
    __rtos_synchronise();
  }
#endif
#if configUSE_TIMERS && configUSE_DAEMON_TASK_STARTUP_HOOK
  if (task->service == RTOS_TIMER_SERVICE) vApplicationDaemonTaskStartupHook();
#endif
#if configUSE_TIMERS
  if (task->service == RTOS_TIMER_SERVICE) __rtos_serve_timers();
#endif
  task->code(task->argument);
  __invalid_argument();
}

// Version 11 asserts that it need not.
static int __rtos_limit_priority(UBaseType_t priority) {
#if configASSERT_DEFINED && defined configNUMBER_OF_CORES
  if (priority >= configMAX_PRIORITIES) __invalid_argument();
#endif
  return priority < configMAX_PRIORITIES ? priority : configMAX_PRIORITIES - 1;
}

static struct __rtos_task *__rtos_new_task(void (*code)(void *), void *argument, UBaseType_t priority, void *buffer) {
  struct __rtos_task *task = __rtos_new(sizeof *task, buffer, sizeof(StaticTask_t));
  task->code = code;
  task->argument = argument;
  __rtos_lend(&task->lent, 0, 0);
  task->priority = __rtos_limit_priority(priority);
  task->is_created = 1;
  return task;
}

#if configSUPPORT_DYNAMIC_ALLOCATION
static void __rtos_allocate_task(struct __rtos_task *task, __SIZE_TYPE__ depth) {
  void *stack = pvPortMalloc(depth * sizeof(StackType_t));
  void *control_block = stack ? pvPortMalloc(sizeof(StaticTask_t)) : 0;
  if (stack && !control_block) vPortFree(stack);
  task->stack = stack;
  task->control_block = control_block;
  task->is_created = control_block != 0;
}

BaseType_t xTaskCreate(void (*code)(void *), const char *name, __UINT32_TYPE__ depth, void *argument, UBaseType_t priority, void **handle) {
  __rtos_from_task();
  struct __rtos_task *task = __rtos_new_task(code, argument, priority, 0);
  __rtos_allocate_task(task, depth);
  int is_created = task->is_created;
  if (is_created && handle) __set_pointer(handle, task);
  __rtos_add_task(task);
  return is_created ? pdPASS : errCOULD_NOT_ALLOCATE_REQUIRED_MEMORY;
}
#endif

void *xTaskCreateStatic(void (*code)(void *), const char *name, __UINT32_TYPE__ depth, void *argument, UBaseType_t priority, StackType_t *stack, StaticTask_t *buffer) {
  __rtos_from_task();
  if (!buffer) __invalid_argument();
  struct __rtos_task *task = __rtos_new_task(code, argument, priority, buffer);
  __rtos_lend(&task->lent, stack, depth * sizeof(StackType_t));
  __rtos_add_task(task);
  return task;
}

// Adds a task of the kernel's own, and returns whether there is memory for it. An idle task without a hook need not run.
static int __rtos_add_own_task(enum __rtos_service service, UBaseType_t priority, __SIZE_TYPE__ depth) {
  struct __rtos_task *task = __rtos_new_task(0, 0, priority, 0);
  task->service = service;
#if !configSUPPORT_STATIC_ALLOCATION
  __rtos_allocate_task(task, depth);
#endif
  int is_created = task->is_created;
  if (service != RTOS_IDLE_SERVICE || configUSE_IDLE_HOOK) __rtos_add_task(task);
  return is_created;
}

#if configUSE_TICK_HOOK
// The tick has the least priority of all handlers, and runs with the kernel's mask.
static void *__rtos_tick(void *task) {
  __rtos_self = task;
  __rtos_kind = RTOS_KIND_TICK;
  __rtos_enter_tick();
  for (;;) {
    __thread_block(0, RTOS_ANY_TIME);
    portDISABLE_INTERRUPTS();
    if (__rtos_nesting) __over_approximate("whether the tick interrupts another handler");
    __rtos_self->priority = RTOS_HANDLER;
    vApplicationTickHook();
    __rtos_self->priority = RTOS_DORMANT;
    portENABLE_INTERRUPTS();
  }
}
#endif

#if configUSE_TIMERS
// The first timer or the scheduler's start allocates the queue of commands, each of which has up to four words.
static int __rtos_has_timer_queue(void) {
  static int exists = configSUPPORT_STATIC_ALLOCATION;
#if !configSUPPORT_STATIC_ALLOCATION
  if (!exists) exists = pvPortMalloc(sizeof(StaticQueue_t) + configTIMER_QUEUE_LENGTH * (3 + INCLUDE_xTimerPendFunctionCall) * sizeof(void *)) != 0;
#endif
  return exists;
}
#endif

// The program's own handler of SysTick may call this.
BaseType_t xTaskIncrementTick(void) { return pdFALSE; }

// The port's definition stores the address of a function for the return of a task, which would pass for a handler.
#if portHAS_STACK_OVERFLOW_CHECKING
StackType_t *pxPortInitialiseStack(StackType_t *top, StackType_t *end, void (*code)(void *), void *argument) {
#else
StackType_t *pxPortInitialiseStack(StackType_t *top, void (*code)(void *), void *argument) {
#endif
  __interfering("'pxPortInitialiseStack' of FreeRTOS, which has no model");
  return top;
}

// It returns only if memory is lacking.
void vTaskStartScheduler(void) {
  __rtos_link_handlers();
  __rtos_from_task();
  portCONFIGURE_TIMER_FOR_RUN_TIME_STATS();
#if configSUPPORT_STATIC_ALLOCATION && !configKERNEL_PROVIDED_STATIC_MEMORY
  void *control_block, *stack;
  unsigned long long depth;
  vApplicationGetIdleTaskMemory(&control_block, &stack, &depth);
#if configUSE_TIMERS
  vApplicationGetTimerTaskMemory(&control_block, &stack, &depth);
#endif
#endif
  if (!__rtos_add_own_task(RTOS_IDLE_SERVICE, 0, configMINIMAL_STACK_SIZE)) return;
#if configUSE_TIMERS
  if (!__rtos_has_timer_queue()) return;
  if (!__rtos_add_own_task(RTOS_TIMER_SERVICE, configTIMER_TASK_PRIORITY, configTIMER_TASK_STACK_DEPTH)) return;
#endif
#if !configUSE_PREEMPTION || !configUSE_TIME_SLICING
  __over_approximate("when a scheduler without preemption or time slices switches tasks");
#endif
#if defined __riscv && !portCRITICAL_NESTING_IN_TCB
  xCriticalNesting = 0;
#endif
  portDISABLE_INTERRUPTS();
  __rtos_start_tasks();
#if configUSE_TICK_HOOK
  struct __rtos_task *tick = __rtos_new(sizeof *tick, 0, 0);
  tick->priority = RTOS_DORMANT;
  __thread_start(__rtos_tick, tick, &tick->priority);
  __thread_yield();
#endif
  __rtos_start_tick();
#if __ARM_ARCH_PROFILE == 'M'
  __asm volatile("cpsie i");
#endif
#if __ARM_ARCH_PROFILE == 'M' && __ARM_ARCH_ISA_THUMB == 2
  __asm volatile("cpsie f");
#endif
  portENABLE_INTERRUPTS();
  if (__rtos_scheduler_locks) __interfering("the start of the scheduler while it is suspended");
#if __ARM_ARCH_PROFILE == 'M' && __ARM_ARCH >= 7
  // These ports give the stack of the entry function to the handlers.
  __thread_end(0);
#endif
  __rtos_retire();
}

static struct __rtos_task *__rtos_task_of(void *handle) {
  if (!handle && !__rtos_is_started) __interfering("the current task before the scheduler starts");
  if (!handle) return __rtos_self;
  __rtos_synchronise();
  if (((struct __rtos_task *)handle)->has_ended) __invalid_argument();
  return handle;
}

void *xTaskGetCurrentTaskHandle(void) {
  if (__rtos_kind != RTOS_KIND_TASK) __interfering("the task that a handler has interrupted");
  return __rtos_task_of(0);
}

// The idle task frees the blocks, if it ever runs.
void vTaskDelete(void *handle) {
  __rtos_from_task();
  if (handle && handle != __rtos_self) __interfering("the deletion of another task");
#if RTOS_REPLACES_HEAP && defined configTOTAL_HEAP_SIZE
  __rtos_most_free = configTOTAL_HEAP_SIZE;
#elif configSUPPORT_DYNAMIC_ALLOCATION
  if (__choose_timeout()) {
    __over_approximate("when the idle task frees the memory of a task");
  } else if (__rtos_self->control_block) {
    vPortFree(__rtos_self->stack);
    vPortFree(__rtos_self->control_block);
  }
#endif
  __rtos_exit();
}

void vTaskDelay(TickType_t ticks) {
  __rtos_from_task();
  __rtos_delay(ticks == portMAX_DELAY ? RTOS_VERY_LONG : __rtos_wait_of(ticks));
}

BaseType_t xTaskDelayUntil(TickType_t *previous, TickType_t increment) {
  TickType_t time;
  __copy_item(&time, previous, sizeof time);
  RTOS_STORE(previous, TickType_t, time + increment);
  if (increment == 0) __invalid_argument();
  vTaskDelay(increment);
  return __unmodelled_bool();
}

void vTaskDelayUntil(TickType_t *previous, TickType_t increment) { xTaskDelayUntil(previous, increment); }

void vPortYield(void) { __rtos_synchronise(); }

TickType_t xTaskGetTickCount(void) { return sizeof(TickType_t) > 4 ? __unmodelled_ulonglong() : __unmodelled_ulong(); }
TickType_t xTaskGetTickCountFromISR(void) { return xTaskGetTickCount(); }
UBaseType_t uxTaskGetStackHighWaterMark(void *handle) { return __unmodelled_ulong(); }

UBaseType_t uxTaskPriorityGet(void *handle) {
  __rtos_from_task();
  return __rtos_priority(__rtos_task_of(handle));
}

void vTaskPrioritySet(void *handle, UBaseType_t priority) {
  __rtos_from_task();
  __rtos_set_priority(__rtos_task_of(handle), __rtos_limit_priority(priority));
}

void vTaskSuspend(void *handle) {
  __rtos_from_task();
  __rtos_suspend(__rtos_task_of(handle));
}

// In some versions, it also ends a wait for a notification.
static int __rtos_resume_task(void *handle) {
  if (!handle) __invalid_argument();
  struct __rtos_task *task = __rtos_task_of(handle);
  if (__rtos_resume(task)) return 1;
  if (task->awaits_notification) __interfering("the resumption of a task that waits for a notification");
  return 0;
}

void vTaskResume(void *handle) {
  __rtos_from_task();
  __rtos_resume_task(handle);
}

BaseType_t xTaskResumeFromISR(void *handle) {
  __rtos_from_handler();
  BaseType_t is_woken = pdFALSE;
  __rtos_may_have_woken(__rtos_resume_task(handle), &is_woken);
  return is_woken;
}

// ---- Notifications ----

#ifdef configTASK_NOTIFICATION_ARRAY_ENTRIES
#define RTOS_INDEX UBaseType_t index,
#else
#define RTOS_INDEX
#define index 0
#define xTaskGenericNotifyWait xTaskNotifyWait
#define ulTaskGenericNotifyTake ulTaskNotifyTake
#define vTaskGenericNotifyGiveFromISR vTaskNotifyGiveFromISR
#endif

enum __rtos_action { RTOS_NO_ACTION, RTOS_SET_BITS, RTOS_INCREMENT, RTOS_REPLACE, RTOS_SET_IF_READ };

static int __rtos_notify(struct __rtos_task *task, UBaseType_t at, __UINT32_TYPE__ value, int action, __UINT32_TYPE__ *previous) {
  if (at >= RTOS_NOTIFICATIONS) __invalid_argument();
  __thread_begin_section();
  if (task->has_ended) __invalid_argument();
  __UINT32_TYPE__ *own = &task->notification[at];
  RTOS_STORE(previous, __UINT32_TYPE__, *own);
  int is_refused = action == RTOS_SET_IF_READ && task->is_notified[at];
  if (action == RTOS_SET_BITS) *own |= value;
  else if (action == RTOS_INCREMENT) *own += 1;
  else if (action != RTOS_NO_ACTION && !is_refused) *own = value;
  task->is_notified[at] = 1;
  __rtos_publish(own);
  return !is_refused;
}

BaseType_t xTaskGenericNotify(void *task, RTOS_INDEX __UINT32_TYPE__ value, int action, __UINT32_TYPE__ *previous) {
  __rtos_from_task();
  return __rtos_notify(task, index, value, action, previous);
}

BaseType_t xTaskGenericNotifyFromISR(void *task, RTOS_INDEX __UINT32_TYPE__ value, int action, __UINT32_TYPE__ *previous, BaseType_t *is_woken) {
  __rtos_from_handler();
  return __rtos_may_have_woken(__rtos_notify(task, index, value, action, previous), is_woken);
}

void vTaskGenericNotifyGiveFromISR(void *task, RTOS_INDEX BaseType_t *is_woken) {
  __rtos_from_handler();
  __rtos_may_have_woken(__rtos_notify(task, index, 0, RTOS_INCREMENT, 0), is_woken);
}

// Within a section, waits once for the next notification.
static void __rtos_await_notification(UBaseType_t at, TickType_t ticks) {
  __rtos_self->is_notified[at] = 0;
  if (ticks == 0) return;
  __rtos_self->awaits_notification = 1;
  __thread_end_section();
  __rtos_block(&__rtos_self->notification[at], __rtos_wait_of(ticks));
  __thread_begin_section();
  __rtos_self->awaits_notification = 0;
}

__UINT32_TYPE__ ulTaskGenericNotifyTake(RTOS_INDEX BaseType_t clears, TickType_t ticks) {
  __rtos_from_task();
  if (index >= RTOS_NOTIFICATIONS) __invalid_argument();
  __thread_begin_section();
  if (__rtos_self->notification[index] == 0) __rtos_await_notification(index, ticks);
  __UINT32_TYPE__ value = __rtos_self->notification[index];
  if (value) __rtos_self->notification[index] = clears ? 0 : value - 1;
  __rtos_self->is_notified[index] = 0;
  __thread_end_section();
  return value;
}

BaseType_t xTaskGenericNotifyWait(RTOS_INDEX __UINT32_TYPE__ cleared_before, __UINT32_TYPE__ cleared_after, __UINT32_TYPE__ *value, TickType_t ticks) {
  __rtos_from_task();
  if (index >= RTOS_NOTIFICATIONS) __invalid_argument();
  __thread_begin_section();
  if (!__rtos_self->is_notified[index]) {
    __rtos_self->notification[index] &= ~cleared_before;
    __rtos_await_notification(index, ticks);
  }
  RTOS_STORE(value, __UINT32_TYPE__, __rtos_self->notification[index]);
  int is_notified = __rtos_self->is_notified[index];
  if (is_notified) __rtos_self->notification[index] &= ~cleared_after;
  __rtos_self->is_notified[index] = 0;
  __thread_end_section();
  return is_notified;
}

#undef index

// ---- Queues, semaphores and mutexes ----

static struct __rtos_queue *__rtos_as_mutex(struct __rtos_queue *queue) {
  if (queue) queue->is_mutex = queue->inherits_priority = 1;
  return queue;
}

static struct __rtos_queue *__rtos_with_count(struct __rtos_queue *queue, UBaseType_t count) {
  if (queue && count > queue->length) __invalid_argument();
  if (queue) queue->count = count;
  return queue;
}

#if configSUPPORT_DYNAMIC_ALLOCATION
void *xQueueGenericCreate(UBaseType_t length, UBaseType_t item_size, unsigned char type) {
  __rtos_from_task();
  if (length == 0 || item_size > (__SIZE_MAX__ - sizeof(StaticQueue_t)) / length) __invalid_argument();
  void *block = pvPortMalloc(sizeof(StaticQueue_t) + (__SIZE_TYPE__)length * item_size);
  if (!block) return 0;
  struct __rtos_queue *queue = __rtos_new_queue(length, item_size, 0, 0);
  queue->heap_block = block;
  return queue;
}

void *xQueueCreateMutex(unsigned char type) { return __rtos_as_mutex(xQueueGenericCreate(1, 0, type)); }

void *xQueueCreateCountingSemaphore(UBaseType_t most, UBaseType_t count) {
  return __rtos_with_count(xQueueGenericCreate(most, 0, 0), count);
}
#endif

void *xQueueGenericCreateStatic(UBaseType_t length, UBaseType_t item_size, unsigned char *storage, StaticQueue_t *buffer, unsigned char type) {
  __rtos_from_task();
  if (length == 0 || !buffer) __invalid_argument();
  struct __rtos_queue *queue = __rtos_new_queue(length, item_size, buffer, sizeof *buffer);
  __rtos_lend(&queue->lent, storage, (__SIZE_TYPE__)length * item_size);
  return queue;
}

void *xQueueCreateMutexStatic(unsigned char type, StaticQueue_t *buffer) {
  return __rtos_as_mutex(xQueueGenericCreateStatic(1, 0, 0, buffer, type));
}

void *xQueueCreateCountingSemaphoreStatic(UBaseType_t most, UBaseType_t count, StaticQueue_t *buffer) {
  return __rtos_with_count(xQueueGenericCreateStatic(most, 0, 0, buffer, 0), count);
}

void vQueueDelete(struct __rtos_queue *queue) {
#if configSUPPORT_DYNAMIC_ALLOCATION
  if (queue->heap_block) vPortFree(queue->heap_block);
#endif
  __rtos_delete_queue(queue);
}

BaseType_t xQueueGenericReset(struct __rtos_queue *queue, BaseType_t is_new) {
  __rtos_from_task();
  if (queue->is_mutex) __invalid_argument();
  __rtos_reset(queue);
  return pdPASS;
}

#if configQUEUE_REGISTRY_SIZE > 0
void vQueueAddToRegistry(void *queue, const char *name) {}
void vQueueUnregisterQueue(void *queue) {}
#endif

// Only its holder may give a mutex.
BaseType_t xQueueGenericSend(struct __rtos_queue *queue, const void *item, TickType_t ticks, BaseType_t position) {
  __rtos_from_task();
  if (position == RTOS_OVERWRITE && queue->length != 1) __invalid_argument();
  if (!queue->is_mutex) return __rtos_send(queue, item, position, __rtos_wait_of(ticks));
  if (__rtos_give_mutex(queue)) return pdPASS;
  if (queue->owner == &__rtos_main) __interfering("a mutex that is taken before the scheduler starts");
  if (queue->owner) __invalid_argument();
  return pdFAIL;
}

BaseType_t xQueueGenericReceive(struct __rtos_queue *queue, void *item, TickType_t ticks, BaseType_t peeks) {
  __rtos_from_task();
  if (!queue->is_mutex) return __rtos_receive(queue, item, !peeks, __rtos_wait_of(ticks));
  if (peeks) __interfering("a look into a mutex");
  return __rtos_take_mutex(queue, __rtos_wait_of(ticks), 0);
}

BaseType_t xQueueReceive(void *queue, void *item, TickType_t ticks) { return xQueueGenericReceive(queue, item, ticks, 0); }
BaseType_t xQueuePeek(void *queue, void *item, TickType_t ticks) { return xQueueGenericReceive(queue, item, ticks, 1); }
BaseType_t xQueueSemaphoreTake(void *queue, TickType_t ticks) { return xQueueGenericReceive(queue, 0, ticks, 0); }

BaseType_t xQueueTakeMutexRecursive(void *mutex, TickType_t ticks) {
  __rtos_from_task();
  return __rtos_take_mutex(mutex, __rtos_wait_of(ticks), 1);
}

BaseType_t xQueueGiveMutexRecursive(void *mutex) {
  __rtos_from_task();
  return __rtos_give_mutex(mutex);
}

void *xQueueGetMutexHolder(const struct __rtos_queue *mutex) {
  __rtos_from_task();
  __rtos_synchronise();
  return mutex->owner;
}

// No handler may use a mutex.
static struct __rtos_queue *__rtos_for_handler(struct __rtos_queue *queue) {
  __rtos_from_handler();
  if (queue->is_mutex) __invalid_argument();
  return queue;
}

BaseType_t xQueueGenericSendFromISR(struct __rtos_queue *queue, const void *item, BaseType_t *is_woken, BaseType_t position) {
  if (position == RTOS_OVERWRITE && queue->length != 1) __invalid_argument();
  return __rtos_may_have_woken(__rtos_send(__rtos_for_handler(queue), item, position, RTOS_NO_WAIT), is_woken);
}

BaseType_t xQueueGiveFromISR(void *queue, BaseType_t *is_woken) { return xQueueGenericSendFromISR(queue, 0, is_woken, RTOS_BACK); }

BaseType_t xQueueReceiveFromISR(void *queue, void *item, BaseType_t *is_woken) {
  return __rtos_may_have_woken(__rtos_receive(__rtos_for_handler(queue), item, 1, RTOS_NO_WAIT), is_woken);
}

BaseType_t xQueuePeekFromISR(void *queue, void *item) { return __rtos_receive(__rtos_for_handler(queue), item, 0, RTOS_NO_WAIT); }

UBaseType_t uxQueueMessagesWaiting(const void *queue) {
  __rtos_from_task();
  return __rtos_count(queue);
}

UBaseType_t uxQueueMessagesWaitingFromISR(const void *queue) { return __rtos_count(queue); }
UBaseType_t uxQueueSpacesAvailable(const struct __rtos_queue *queue) { return queue->length - uxQueueMessagesWaiting(queue); }
BaseType_t xQueueIsQueueEmptyFromISR(const void *queue) { return __rtos_count(queue) == 0; }
BaseType_t xQueueIsQueueFullFromISR(const struct __rtos_queue *queue) { return __rtos_count(queue) == queue->length; }

// ---- Timers ----

#if configUSE_TIMERS
void *xTimerCreateStatic(const char *name, TickType_t period, BaseType_t is_periodic, void *identifier, void (*callback)(void *), StaticTimer_t *buffer) {
  __rtos_from_task();
  if (period == 0) __invalid_argument();
  if (!buffer) __invalid_argument();
  if (!__rtos_has_timer_queue()) __interfering("a timer without memory for its commands");
  struct __rtos_timer *timer = __rtos_new(sizeof *timer, buffer, sizeof *buffer);
  timer->callback = callback;
  timer->argument = identifier;
  timer->period = period;
  timer->is_periodic = is_periodic != 0;
  __rtos_add_timer(timer);
  return timer;
}

#if configSUPPORT_DYNAMIC_ALLOCATION
void *xTimerCreate(const char *name, TickType_t period, BaseType_t is_periodic, void *identifier, void (*callback)(void *)) {
  void *block = pvPortMalloc(sizeof(StaticTimer_t));
  return block ? xTimerCreateStatic(name, period, is_periodic, identifier, callback, block) : 0;
}
#endif

// The commands from 6 on are those of handlers. 3 and 8 stop the timer, 5 deletes it, and the others start it, 4 and 9 with a new period.
BaseType_t xTimerGenericCommand(struct __rtos_timer *timer, BaseType_t command, TickType_t value, BaseType_t *is_woken, TickType_t ticks) {
  if (command >= 6) __rtos_from_handler();
  else __rtos_from_task();
  if (command == 5) __interfering("the deletion of a timer");
  if (__choose_timeout()) {
    __over_approximate("whether the queue of the timers' commands is full");
    return pdFAIL;
  }
  if (command == 4 || command == 9) timer->period = value;
  __rtos_set_timer(timer, command != 3 && command != 8);
  return __rtos_may_have_woken(1, is_woken);
}

BaseType_t xTimerGenericCommandFromTask(void *timer, BaseType_t command, TickType_t value, BaseType_t *is_woken, TickType_t ticks) {
  return xTimerGenericCommand(timer, command, value, is_woken, ticks);
}

BaseType_t xTimerGenericCommandFromISR(void *timer, BaseType_t command, TickType_t value, BaseType_t *is_woken, TickType_t ticks) {
  return xTimerGenericCommand(timer, command, value, is_woken, ticks);
}

BaseType_t xTimerIsTimerActive(const struct __rtos_timer *timer) {
  __rtos_from_task();
  __rtos_synchronise();
  return timer->was_started && __unmodelled_bool();
}

void *pvTimerGetTimerID(const struct __rtos_timer *timer) {
  __rtos_from_task();
  __rtos_synchronise();
  return timer->argument;
}

void vTimerSetTimerID(struct __rtos_timer *timer, void *identifier) {
  __rtos_from_task();
  __rtos_synchronise();
  timer->argument = identifier;
}
#endif

#else
static void __rtos_call_task(struct __rtos_task *task) {}

void vTaskStartScheduler(void) {
  __interfering(RTOS_UNSUPPORTED);
  __rtos_link_handlers();
}
#endif
