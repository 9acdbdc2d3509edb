// SPDX-License-Identifier: Apache-2.0
// The interface CMSIS-RTOS2, after "cmsis_os2.h" and kernel.c. Source: its specification, version 2.1.3.

static __rtos_wait __rtos_wait_of(uint32_t ticks) {
  return ticks == osWaitForever ? RTOS_FOREVER : (__rtos_wait)ticks;
}

// A task that has masked interrupts is refused what a handler is.
static int __rtos_is_in_handler(void) { return __rtos_kind != RTOS_KIND_TASK || (__rtos_is_masked && __rtos_is_started); }

// The result of a call that may have waited.
static osStatus_t __rtos_status(int has_succeeded, uint32_t ticks) {
  if (has_succeeded) return osOK;
  return ticks ? osErrorTimeout : osErrorResource;
}

// ---- The kernel ----

static int __rtos_is_initialised = 0;
static _Thread_local int __rtos_is_kernel_locked = 0;

osStatus_t osKernelInitialize(void) {
  if (__rtos_is_in_handler()) return osErrorISR;
  if (__rtos_is_started) return osError;
  __rtos_is_initialised = 1;
  return osOK;
}

osKernelState_t osKernelGetState(void) {
  __rtos_synchronise();
  if (!__rtos_is_started) return __rtos_is_initialised ? osKernelReady : osKernelInactive;
  if (__rtos_kind != RTOS_KIND_TASK) return __rtos_scheduler_lock && __unmodelled_bool() ? osKernelLocked : osKernelRunning;
  return __rtos_is_kernel_locked ? osKernelLocked : osKernelRunning;
}

osStatus_t osKernelStart(void) {
  __rtos_link_handlers();
  if (__rtos_is_in_handler()) return osErrorISR;
  if (!__rtos_is_initialised || __rtos_is_started) return osError;
  if (__rtos_is_masked) __interfering("the start of the kernel while interrupts are masked");
  __rtos_lock_scheduler();
  __rtos_start_tasks();
  __rtos_start_tick();
  __rtos_unlock_scheduler();
  __rtos_retire();
}

// Returns whether it has been locked.
static int32_t __rtos_set_kernel_lock(int is_locked) {
  if (__rtos_is_in_handler()) return osErrorISR;
  if (!__rtos_is_started) return osError;
  int was_locked = __rtos_is_kernel_locked;
  __rtos_is_kernel_locked = is_locked;
  if (is_locked && !was_locked) __rtos_lock_scheduler();
  if (!is_locked && was_locked) __rtos_unlock_scheduler();
  return was_locked;
}

int32_t osKernelLock(void) { return __rtos_set_kernel_lock(1); }
int32_t osKernelUnlock(void) { return __rtos_set_kernel_lock(0); }

int32_t osKernelRestoreLock(int32_t lock) {
  if (lock != 0 && lock != 1) return osError;
  int32_t result = __rtos_set_kernel_lock(lock);
  return result < 0 ? result : lock;
}

uint32_t osKernelGetTickCount(void) { return __unmodelled_ulong(); }
uint32_t osKernelGetTickFreq(void) { return __unmodelled_ulong(); }
uint32_t osKernelGetSysTimerCount(void) { return __unmodelled_ulong(); }

// ---- Threads ----

static void __rtos_call_task(struct __rtos_task *task) {
  task->code(task->argument);
  __rtos_exit();
}

// What a kernel does with the identifier of a thread that has ended is left open.
static int __rtos_is_thread(const struct __rtos_task *task) {
  __rtos_synchronise();
  if (task && task->has_ended) __interfering("the identifier of a thread that has ended");
  return task != 0;
}

static int __rtos_is_priority(osPriority_t priority) { return priority >= osPriorityIdle && priority <= osPriorityISR; }

osThreadId_t osThreadNew(osThreadFunc_t code, void *argument, const osThreadAttr_t *attributes) {
  osThreadAttr_t own = {0};
  if (attributes) __copy_item(&own, attributes, sizeof own);
  osPriority_t priority = own.priority == osPriorityNone ? osPriorityNormal : own.priority;
  if (__rtos_is_in_handler() || !code || !__rtos_is_priority(priority)) return 0;
  struct __rtos_task *task = __rtos_new(sizeof *task, own.cb_mem, own.cb_size);
  __rtos_lend(&task->lent, own.stack_mem, own.stack_mem ? own.stack_size : 0);
  task->code = code;
  task->argument = argument;
  task->priority = priority;
  task->is_created = 1;
  __rtos_add_task(task);
  return task;
}

osThreadId_t osThreadGetId(void) {
  if (__rtos_kind != RTOS_KIND_TASK) __interfering("the thread that a handler has interrupted");
  return __rtos_is_started ? __rtos_self : 0;
}

osStatus_t osThreadSetPriority(osThreadId_t task, osPriority_t priority) {
  if (__rtos_is_in_handler()) return osErrorISR;
  if (!__rtos_is_thread(task) || !__rtos_is_priority(priority)) return osErrorParameter;
  __rtos_set_priority(task, priority);
  return osOK;
}

osPriority_t osThreadGetPriority(osThreadId_t task) {
  return __rtos_is_in_handler() || !__rtos_is_thread(task) ? osPriorityError : __rtos_priority(task);
}

osStatus_t osThreadYield(void) {
  if (__rtos_is_in_handler()) return osErrorISR;
  __rtos_synchronise();
  return osOK;
}

osStatus_t osThreadSuspend(osThreadId_t task) {
  if (__rtos_is_in_handler()) return osErrorISR;
  if (!__rtos_is_thread(task)) return osErrorParameter;
  __rtos_suspend(task);
  return osOK;
}

// It would also end any wait of the thread.
osStatus_t osThreadResume(osThreadId_t task) {
  if (__rtos_is_in_handler()) return osErrorISR;
  if (!__rtos_is_thread(task)) return osErrorParameter;
  if (!__rtos_resume(task)) __interfering("'osThreadResume' for a thread that is not suspended");
  return osOK;
}

void osThreadExit(void) { __rtos_exit(); }

osStatus_t osThreadTerminate(osThreadId_t task) {
  if (__rtos_is_in_handler()) return osErrorISR;
  if (!__rtos_is_thread(task)) return osErrorParameter;
  if (task != __rtos_self) __interfering("the termination of another thread");
  __rtos_exit();
}

osStatus_t osDelay(uint32_t ticks) {
  if (__rtos_is_in_handler()) return osErrorISR;
  __rtos_delay(ticks == osWaitForever ? RTOS_VERY_LONG : __rtos_wait_of(ticks));
  return ticks || __unmodelled_bool() ? osOK : osErrorParameter;
}

// The time may have passed.
osStatus_t osDelayUntil(uint32_t time) {
  osStatus_t status = osDelay(1);
  __over_approximate("how long 'osDelayUntil' waits");
  return status == osOK && __unmodelled_bool() ? osErrorParameter : status;
}

// ---- Thread flags ----

uint32_t osThreadFlagsSet(osThreadId_t thread, uint32_t flags) {
  struct __rtos_task *task = thread;
  if (!__rtos_is_thread(task) || flags & osFlagsError) return osFlagsErrorParameter;
  __thread_begin_section();
  task->notification[0] |= flags;
  __rtos_publish(task->notification);
  // The thread may have taken some of them already.
  __rtos_synchronise();
  return task->notification[0];
}

uint32_t osThreadFlagsClear(uint32_t flags) {
  if (__rtos_is_in_handler()) return osFlagsErrorISR;
  if (flags & osFlagsError) return osFlagsErrorParameter;
  __rtos_synchronise();
  uint32_t old = __rtos_self->notification[0];
  __rtos_self->notification[0] = old & ~flags;
  return old;
}

uint32_t osThreadFlagsGet(void) { return __rtos_is_in_handler() ? 0 : osThreadFlagsClear(0); }

uint32_t osThreadFlagsWait(uint32_t flags, uint32_t options, uint32_t ticks) {
  if (__rtos_is_in_handler()) return osFlagsErrorISR;
  if (flags & osFlagsError) return osFlagsErrorParameter;
  for (__rtos_wait wait = __rtos_wait_of(ticks);; wait = __rtos_block(__rtos_self->notification, wait)) {
    __rtos_synchronise();
    uint32_t set = __rtos_self->notification[0];
    if (options & osFlagsWaitAll ? (set & flags) == flags : (set & flags) != 0) {
      if (!(options & osFlagsNoClear)) __rtos_self->notification[0] = set & ~flags;
      return set;
    }
    if (wait == RTOS_NO_WAIT) return ticks ? osFlagsErrorTimeout : osFlagsErrorResource;
  }
}

// ---- Mutexes ----

osMutexId_t osMutexNew(const osMutexAttr_t *attributes) {
  osMutexAttr_t own = {0};
  if (attributes) __copy_item(&own, attributes, sizeof own);
  if (__rtos_is_in_handler()) return 0;
  if (own.attr_bits & osMutexRobust) __interfering("a robust mutex");
  struct __rtos_queue *mutex = __rtos_new_queue(1, 0, own.cb_mem, own.cb_size);
  mutex->is_mutex = 1;
  mutex->is_recursive = (own.attr_bits & osMutexRecursive) != 0;
  mutex->inherits_priority = (own.attr_bits & osMutexPrioInherit) != 0;
  return mutex;
}

osStatus_t osMutexAcquire(osMutexId_t identifier, uint32_t ticks) {
  struct __rtos_queue *mutex = identifier;
  if (__rtos_is_in_handler()) return osErrorISR;
  if (!mutex) return osErrorParameter;
  return __rtos_status(__rtos_take_mutex(mutex, __rtos_wait_of(ticks), mutex->is_recursive), ticks);
}

osStatus_t osMutexRelease(osMutexId_t mutex) {
  if (__rtos_is_in_handler()) return osErrorISR;
  return mutex ? __rtos_status(__rtos_give_mutex(mutex), 0) : osErrorParameter;
}

// ---- Semaphores and message queues ----

static osStatus_t __rtos_delete(void *queue) {
  if (__rtos_is_in_handler()) return osErrorISR;
  if (!queue) return osErrorParameter;
  if (__rtos_is_started) __interfering("the deletion of an object for which threads may wait");
  __rtos_delete_queue(queue);
  return osOK;
}

osStatus_t osMutexDelete(osMutexId_t mutex) { return __rtos_delete(mutex); }
osStatus_t osSemaphoreDelete(osSemaphoreId_t semaphore) { return __rtos_delete(semaphore); }
osStatus_t osMessageQueueDelete(osMessageQueueId_t queue) { return __rtos_delete(queue); }

// A handler must not ask for a wait.
static int __rtos_may_use(const void *queue, uint32_t ticks) { return queue && !(ticks && __rtos_is_in_handler()); }

osSemaphoreId_t osSemaphoreNew(uint32_t most, uint32_t count, const osSemaphoreAttr_t *attributes) {
  osSemaphoreAttr_t own = {0};
  if (attributes) __copy_item(&own, attributes, sizeof own);
  if (__rtos_is_in_handler() || most == 0 || count > most) return 0;
  struct __rtos_queue *semaphore = __rtos_new_queue(most, 0, own.cb_mem, own.cb_size);
  semaphore->count = count;
  return semaphore;
}

osStatus_t osSemaphoreAcquire(osSemaphoreId_t semaphore, uint32_t ticks) {
  if (!__rtos_may_use(semaphore, ticks)) return osErrorParameter;
  return __rtos_status(__rtos_receive(semaphore, 0, 1, __rtos_wait_of(ticks)), ticks);
}

osStatus_t osSemaphoreRelease(osSemaphoreId_t semaphore) {
  return semaphore ? __rtos_status(__rtos_send(semaphore, 0, RTOS_BACK, RTOS_NO_WAIT), 0) : osErrorParameter;
}

uint32_t osSemaphoreGetCount(osSemaphoreId_t semaphore) { return semaphore ? __rtos_count(semaphore) : 0; }

osMessageQueueId_t osMessageQueueNew(uint32_t length, uint32_t item_size, const osMessageQueueAttr_t *attributes) {
  osMessageQueueAttr_t own = {0};
  if (attributes) __copy_item(&own, attributes, sizeof own);
  if (__rtos_is_in_handler() || length == 0 || item_size == 0) return 0;
  if (own.mq_mem && own.mq_size / length < item_size) return 0;
  struct __rtos_queue *queue = __rtos_new_queue(length, item_size, own.cb_mem, own.cb_size);
  if (own.mq_mem) __rtos_lend(&queue->lent, own.mq_mem, own.mq_size);
  return queue;
}

osStatus_t osMessageQueuePut(osMessageQueueId_t queue, const void *item, uint8_t priority, uint32_t ticks) {
  if (!__rtos_may_use(queue, ticks) || !item) return osErrorParameter;
  if (priority) __interfering("a message with a priority");
  return __rtos_status(__rtos_send(queue, item, RTOS_BACK, __rtos_wait_of(ticks)), ticks);
}

osStatus_t osMessageQueueGet(osMessageQueueId_t queue, void *item, uint8_t *priority, uint32_t ticks) {
  if (!__rtos_may_use(queue, ticks) || !item) return osErrorParameter;
  int has_item = __rtos_receive(queue, item, 1, __rtos_wait_of(ticks));
  if (has_item) RTOS_STORE(priority, uint8_t, 0);
  return __rtos_status(has_item, ticks);
}

uint32_t osMessageQueueGetCount(osMessageQueueId_t queue) { return queue ? __rtos_count(queue) : 0; }
uint32_t osMessageQueueGetCapacity(osMessageQueueId_t queue) { return queue ? ((struct __rtos_queue *)queue)->length : 0; }
uint32_t osMessageQueueGetSpace(osMessageQueueId_t queue) { return osMessageQueueGetCapacity(queue) - osMessageQueueGetCount(queue); }

osStatus_t osMessageQueueReset(osMessageQueueId_t queue) {
  if (__rtos_is_in_handler()) return osErrorISR;
  if (!queue) return osErrorParameter;
  __rtos_reset(queue);
  return osOK;
}
