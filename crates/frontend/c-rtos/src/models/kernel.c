// SPDX-License-Identifier: Apache-2.0
// What all real-time kernels have, over the primitives of `cfa::threads`. It follows the header of one kernel, and is
// followed by the functions of that kernel's interface.
//
// No other thread runs between two primitives that wait or yield. The accesses in this unit are the kernel's own, and
// never race; `__copy_item` makes those to the program's objects.

void __thread_start(void *(*start)(void *), void *argument, const int *priority);
void __thread_end(void *result);
int __thread_prioritise(unsigned long number, const int *priority);
void __thread_yield(void);
void __thread_await_lock(const unsigned *lock, unsigned mask);
void __thread_await_turn(const unsigned *lock, unsigned mask);
void __thread_lock(const void *lock, int is_shared);
void __thread_unlock(const void *lock, int is_shared);
void __thread_acquire(const void *object);
void __thread_release(const void *object);
void __thread_block(const void *queue, long long ticks);
void __thread_wake(const void *queue, int which);
void __thread_begin_section(void);
void __thread_end_section(void);
void __take_lock(unsigned *lock, unsigned share, int is_shared);
void __give_lock(unsigned *lock, unsigned share, int is_shared);
void __copy_item(void *to, const void *from, unsigned long size);
void __set_pointer(void **target, void *value);

// Stores a number in an object of the program, unless the pointer to that is null.
#define RTOS_STORE(target, type, value)                       \
  do {                                                        \
    type stored = (value);                                    \
    if (target) __copy_item(target, &stored, sizeof stored);  \
  } while (0)

// The priorities of `cfa::threads::Priority`. A task that has locked the scheduler adds that bit to its own.
#define RTOS_DORMANT (-1)
#define RTOS_SCHEDULER_LOCKED 0x1000
#define RTOS_HANDLER 0x10000

#define RTOS_MAX_HANDLERS 64
#define RTOS_FIRST_TASKS 32
#define RTOS_EXCLUSIVE 0x8000u

enum __rtos_kind { RTOS_KIND_TASK, RTOS_KIND_TICK, RTOS_KIND_HANDLER };

// How many ticks a call may wait. A very long wait is finite, but no counterexample relies on its end.
typedef long long __rtos_wait;
#define RTOS_NO_WAIT 0
#define RTOS_FOREVER (-1)
#define RTOS_VERY_LONG (-2)

// The time for which a handler sleeps.
#define RTOS_ANY_TIME (-1)

// Memory that the program has given to the kernel for as long as a task or a queue is used. The model only checks it.
struct __rtos_loan {
  void *start;
  __SIZE_TYPE__ size;
};

static void __rtos_use(const struct __rtos_loan *loan) {
  if (loan->size) __check_write(loan->start, loan->size);
}

static void __rtos_lend(struct __rtos_loan *loan, void *start, __SIZE_TYPE__ size) {
  loan->start = start;
  loan->size = size;
  __rtos_use(loan);
}

// ---- Tasks ----

struct __rtos_task {
  void (*code)(void *);
  void *argument;
  // The blocks that it has on the program's heap.
  void *control_block, *stack;
  // Its stack, if the program supplies that.
  struct __rtos_loan lent;
  // The priority with which it runs, and the one that it has without inheritance.
  int priority, base_priority;
  // It is not 0 for a task of the kernel itself.
  unsigned char service;
  unsigned char is_created, is_suspended, has_ended, awaits_notification, mutexes;
  unsigned char is_notified[RTOS_NOTIFICATIONS];
  __UINT32_TYPE__ notification[RTOS_NOTIFICATIONS];
};

static struct __rtos_task __rtos_main = {0};
static _Thread_local struct __rtos_task *__rtos_self = &__rtos_main;
static _Thread_local enum __rtos_kind __rtos_kind = RTOS_KIND_TASK;
static int __rtos_is_started = 0;

// The tasks that are created before the scheduler starts. One whose creation fails has a place too, so that the
// place of each is a constant.
static struct __rtos_task *__rtos_first_tasks[RTOS_FIRST_TASKS] = {0};
static unsigned __rtos_first_task_count = 0;

// Each interface says what a task does. It does not return.
static void __rtos_call_task(struct __rtos_task *task);

// Clears `size` bytes of the program's `buffer`, and returns 1, if there is such a buffer with enough `room`.
static int __rtos_clear_buffer(__SIZE_TYPE__ size, void *buffer, __SIZE_TYPE__ room) {
  if (buffer) __check_write(buffer, room);
  if (!buffer || size > room) return 0;
  __fill(buffer, 0, size);
  return 1;
}

// A cleared object of the kernel. It lies in the program's `buffer` if there is one with enough `room`.
static void *__rtos_new(__SIZE_TYPE__ size, void *buffer, __SIZE_TYPE__ room) {
  if (__rtos_clear_buffer(size, buffer, room)) return buffer;
  void *object = __new_storage(size, 8);
  __clear(object, size);
  return object;
}

// Lets other threads go first, and orders what the caller does with the calls of the kernel by other threads.
static void __rtos_synchronise(void) {
  __thread_begin_section();
  __thread_end_section();
}

// ---- The scheduler's lock ----

static unsigned __rtos_scheduler_lock = 0;
static _Thread_local unsigned __rtos_scheduler_locks = 0;

static void __rtos_take_turn(unsigned *lock) {
  __thread_await_turn(lock, -1);
  __take_lock(lock, RTOS_EXCLUSIVE, 0);
}

static void __rtos_end_turn(unsigned *lock) { __give_lock(lock, RTOS_EXCLUSIVE, 0); }

// Keeps other tasks from running, until as many calls of `__rtos_unlock_scheduler`.
static void __rtos_lock_scheduler(void) {
  if (__rtos_scheduler_locks++) return;
  __rtos_take_turn(&__rtos_scheduler_lock);
  __rtos_self->priority |= RTOS_SCHEDULER_LOCKED;
  __rtos_synchronise();
}

static void __rtos_unlock_scheduler(void) {
  if (--__rtos_scheduler_locks) return;
  __rtos_synchronise();
  __rtos_end_turn(&__rtos_scheduler_lock);
  __rtos_self->priority &= ~RTOS_SCHEDULER_LOCKED;
  __thread_yield();
}

static void __rtos_require_scheduler(void) {
  if (!__rtos_is_started || __rtos_scheduler_locks) {
    __interfering("a wait while the scheduler cannot switch tasks");
  }
}

// Waits until `event` is woken or the time is over, and returns how long the call may wait after that. The caller has
// just left a section, and enters one next.
static __rtos_wait __rtos_block(const void *event, __rtos_wait wait) {
  __rtos_require_scheduler();
  if (wait == RTOS_VERY_LONG && __choose_timeout()) {
    __over_approximate("the end of a wait for the greatest number of ticks");
    wait = 1;
  }
  __rtos_use(&__rtos_self->lent);
  __thread_block(event, wait > 0 ? wait : 0);
  return wait > 0 ? RTOS_NO_WAIT : wait;
}

static void __rtos_delay(__rtos_wait wait) {
  __rtos_synchronise();
  if (wait != RTOS_NO_WAIT) __rtos_block(0, wait);
  __rtos_synchronise();
}

// Waits while the calling task is suspended.
static void __rtos_await_resumption(void) {
  for (;;) {
    __thread_begin_section();
    int is_suspended = __rtos_self->is_suspended;
    __thread_end_section();
    if (!is_suspended) return;
    __rtos_block(&__rtos_self->is_suspended, RTOS_FOREVER);
  }
}

static void *__rtos_run_task(void *task) {
  __rtos_self = task;
  __rtos_await_resumption();
  __rtos_use(&__rtos_self->lent);
  __rtos_call_task(__rtos_self);
  return 0;
}

static void __rtos_spawn(struct __rtos_task *task) {
  if (!task->is_created) return;
  __thread_start(__rtos_run_task, task, &task->priority);
  __thread_yield();
}

// Lets a task run as soon as the scheduler does, if it `is_created`.
static void __rtos_add_task(struct __rtos_task *task) {
  task->base_priority = task->priority;
  if (__rtos_is_started) {
    __rtos_spawn(task);
  } else if (__rtos_first_task_count < RTOS_FIRST_TASKS) {
    __rtos_first_tasks[__rtos_first_task_count++] = task;
  } else {
    __interfering("so many tasks");
  }
}

// Each task has a call of its own, by which abstract interpretation tells it from the others.
#define RTOS_SPAWN_1(at) if (at < __rtos_first_task_count) __rtos_spawn(__rtos_first_tasks[at]);
#define RTOS_SPAWN_2(at) RTOS_SPAWN_1(at) RTOS_SPAWN_1(at + 1)
#define RTOS_SPAWN_8(at) RTOS_SPAWN_2(at) RTOS_SPAWN_2(at + 2) RTOS_SPAWN_2(at + 4) RTOS_SPAWN_2(at + 6)

// The caller has locked the scheduler.
static void __rtos_start_tasks(void) {
  __rtos_is_started = 1;
  __thread_prioritise(1, &__rtos_main.priority);
  RTOS_SPAWN_8(0) RTOS_SPAWN_8(8) RTOS_SPAWN_8(16) RTOS_SPAWN_8(24)
}

// The entry function stays in the call that has started the scheduler, and its locals stay alive.
static void __rtos_retire(void) {
  for (;;) __thread_block(&__rtos_is_started, 0);
}

// No primitive stops another thread.
static void __rtos_suspend(struct __rtos_task *task) {
  if (__rtos_is_started && task != __rtos_self) __interfering("the suspension of another task");
  __thread_begin_section();
  task->is_suspended = 1;
  __thread_end_section();
  if (task == __rtos_self) __rtos_await_resumption();
}

// Returns whether the task was suspended.
static int __rtos_resume(struct __rtos_task *task) {
  __thread_begin_section();
  int was_suspended = task->is_suspended;
  task->is_suspended = 0;
  __thread_wake(&task->is_suspended, -1);
  __thread_end_section();
  __thread_yield();
  return was_suspended;
}

static void __rtos_exit(void) {
  __rtos_require_scheduler();
  __thread_begin_section();
  __rtos_self->has_ended = 1;
  __thread_end_section();
  __thread_end(0);
}

// An inherited priority stays until the task has released its mutexes.
static void __rtos_set_priority(struct __rtos_task *task, int priority) {
  __thread_begin_section();
  int locked = task->priority & RTOS_SCHEDULER_LOCKED, current = task->priority - locked;
  if (current == task->base_priority || current < priority) task->priority = priority + locked;
  task->base_priority = priority;
  __thread_end_section();
  __rtos_synchronise();
}

// Kernels differ in how long a priority is inherited.
static int __rtos_priority(const struct __rtos_task *task) {
  __rtos_synchronise();
  return task->mutexes ? __unmodelled_uchar() : task->base_priority;
}

// ---- Queues, semaphores and mutexes ----

// A semaphore is a queue of empty items. A mutex uses `count` for the depth to which it is locked.
struct __rtos_queue {
  // Only the primitives look at this; it is 0 exactly if there is no owner.
  unsigned is_locked;
  struct __rtos_task *owner;
  unsigned count, length, item_size;
  // The oldest item comes first, and the rest is 0, so that equal queues have equal bytes.
  char *items;
  void *heap_block;
  struct __rtos_loan lent;
  // The tasks that wait for a mutex.
  unsigned char waiters;
  unsigned char is_mutex, is_recursive, inherits_priority, is_in_buffer;
};

enum __rtos_position { RTOS_BACK, RTOS_FRONT, RTOS_OVERWRITE };

static struct __rtos_queue *__rtos_new_queue(unsigned length, unsigned item_size, void *buffer, __SIZE_TYPE__ room) {
  // A queue and its items have allocations of their own, so that no analysis takes the items to be tasks.
  struct __rtos_queue *queue = buffer;
  if (!__rtos_clear_buffer(sizeof *queue, buffer, room)) {
    queue = __new_storage(sizeof *queue, 8);
    __clear(queue, sizeof *queue);
  }
  queue->is_in_buffer = buffer && sizeof *queue <= room;
  queue->length = length;
  queue->item_size = item_size;
  if (!item_size) return queue;
  char *items = __new_storage((__SIZE_TYPE__)length * item_size, 8);
  __clear(items, (__SIZE_TYPE__)length * item_size);
  queue->items = items;
  return queue;
}

static void __rtos_delete_queue(struct __rtos_queue *queue) {
  __rtos_synchronise();
  if (queue->is_in_buffer) return;
  if (queue->item_size) __end_storage(queue->items);
  __end_storage(queue);
}

// Ends the section in which a queue has changed. A task that is woken may go first.
static void __rtos_publish(const void *event) {
  __thread_wake(event, -1);
  __thread_end_section();
  __thread_yield();
}

// Returns whether the item is sent.
static int __rtos_send(struct __rtos_queue *queue, const void *item, enum __rtos_position position, __rtos_wait wait) {
  unsigned count;
  for (;;) {
    __thread_begin_section();
    count = position == RTOS_OVERWRITE ? 0 : queue->count;
    if (count < queue->length) break;
    __thread_end_section();
    if (wait == RTOS_NO_WAIT) return 0;
    wait = __rtos_block(queue, wait);
  }
  __rtos_use(&queue->lent);
  __SIZE_TYPE__ size = queue->item_size;
  if (size && position == RTOS_FRONT) __copy(queue->items + size, queue->items, count * size);
  if (size) __copy_item(queue->items + (position == RTOS_FRONT ? 0 : count * size), item, size);
  queue->count = count + 1;
  __rtos_publish(queue);
  return 1;
}

// Returns whether there is an item, which stays in the queue unless the call `removes` it.
static int __rtos_receive(struct __rtos_queue *queue, void *item, int removes, __rtos_wait wait) {
  unsigned count;
  for (;;) {
    __thread_begin_section();
    count = queue->count;
    if (count > 0 && count <= queue->length) break;
    __thread_end_section();
    if (wait == RTOS_NO_WAIT) return 0;
    wait = __rtos_block(queue, wait);
  }
  __SIZE_TYPE__ size = queue->item_size;
  __rtos_use(&queue->lent);
  if (size) __copy_item(item, queue->items, size);
  if (removes) queue->count = count - 1;
  if (removes && size) {
    __copy(queue->items, queue->items + size, (count - 1) * size);
    __fill(queue->items + (count - 1) * size, 0, size);
  }
  __rtos_publish(queue);
  return 1;
}

static void __rtos_reset(struct __rtos_queue *queue) {
  __thread_begin_section();
  if (__rtos_is_started && queue->count == queue->length) __over_approximate("which senders the reset of a full queue wakes");
  queue->count = 0;
  if (queue->item_size) __fill(queue->items, 0, (__SIZE_TYPE__)queue->length * queue->item_size);
  __rtos_publish(queue);
}

// The items of a queue, or 1 for a mutex that is free.
static unsigned __rtos_count(const struct __rtos_queue *queue) {
  __rtos_synchronise();
  return queue->is_mutex ? !queue->owner : queue->count;
}

static void __rtos_lend_priority(const struct __rtos_queue *mutex) {
  struct __rtos_task *owner = mutex->owner;
  if (mutex->inherits_priority && owner && owner->priority < __rtos_self->priority) {
    owner->priority = __rtos_self->priority;
  }
}

// A task that stops waiting takes back the priority that it has lent.
static void __rtos_reclaim_priority(const struct __rtos_queue *mutex) {
  struct __rtos_task *owner = mutex->owner;
  if (mutex->waiters || owner->mutexes > 1) __over_approximate("the priority that a task inherits after a timeout");
  owner->priority = owner->base_priority + (owner->priority & RTOS_SCHEDULER_LOCKED);
}

// Returns whether the mutex is taken. Only a wait without end can be part of a deadlock.
static int __rtos_take_mutex(struct __rtos_queue *mutex, __rtos_wait wait, int may_nest) {
  __rtos_synchronise();
  if (may_nest && mutex->owner == __rtos_self) {
    mutex->count += 1;
    __thread_lock(mutex, 0);
    return 1;
  }
  if (wait == RTOS_FOREVER) {
    if (mutex->owner) __rtos_require_scheduler();
    __rtos_lend_priority(mutex);
    mutex->waiters += 1;
    __thread_await_lock(&mutex->is_locked, -1);
    mutex->waiters -= 1;
  }
  while (wait != RTOS_FOREVER && mutex->owner) {
    if (wait == RTOS_NO_WAIT) return 0;
    __rtos_lend_priority(mutex);
    mutex->waiters += 1;
    wait = __rtos_block(mutex, wait);
    __rtos_synchronise();
    mutex->waiters -= 1;
    if (mutex->owner && wait == RTOS_NO_WAIT) __rtos_reclaim_priority(mutex);
  }
  __take_lock(&mutex->is_locked, 1, 0);
  mutex->owner = __rtos_self;
  mutex->count = 1;
  __rtos_self->mutexes += 1;
  __rtos_synchronise();
  return 1;
}

// Returns whether the calling task has held the mutex.
static int __rtos_give_mutex(struct __rtos_queue *mutex) {
  __rtos_synchronise();
  if (mutex->owner != __rtos_self) return 0;
  if (--mutex->count) {
    __thread_unlock(mutex, 0);
    return 1;
  }
  mutex->owner = 0;
  __give_lock(&mutex->is_locked, 1, 0);
  if (--__rtos_self->mutexes == 0) {
    __rtos_self->priority = __rtos_self->base_priority + (__rtos_self->priority & RTOS_SCHEDULER_LOCKED);
  }
  __thread_wake(mutex, -1);
  __thread_yield();
  return 1;
}

// ---- Timers ----

struct __rtos_timer {
  struct __rtos_timer *next;
  // It is called with the timer.
  void (*callback)(void *);
  void *argument;
  __UINT32_TYPE__ period;
  unsigned char is_periodic, is_active, was_started;
};

static struct __rtos_timer *__rtos_timers = 0;

static void __rtos_add_timer(struct __rtos_timer *timer) {
  __thread_begin_section();
  timer->next = __rtos_timers;
  __rtos_timers = timer;
  __thread_end_section();
}

static void __rtos_set_timer(struct __rtos_timer *timer, int is_active) {
  __thread_begin_section();
  timer->is_active = is_active;
  timer->was_started |= is_active;
  __rtos_publish(&__rtos_timers);
}

// The code of the task that calls the functions of timers. A real one gets its commands late, so proofs allow for a
// call at any time after the first start.
static void __rtos_serve_timers(void) {
  for (;;) {
    __thread_begin_section();
    struct __rtos_timer *timer = __rtos_timers;
    while (timer && (!timer->was_started || __choose_timeout())) timer = timer->next;
    if (timer && !timer->is_active) __over_approximate("whether a timer expires after it has stopped");
    if (timer) timer->is_active = timer->is_periodic;
    __thread_end_section();
    if (timer) __rtos_block(0, timer->period);
    else __rtos_block(&__rtos_timers, __rtos_timers ? 1 : RTOS_FOREVER);
    __rtos_synchronise();
    if (timer) timer->callback(timer);
  }
}

// ---- Interrupt handlers ----
// Each handler is a thread, and holds a lock of its own while it runs. Whatever masks the handler shares that lock.

// The crate `cfa-firmware` writes the bodies of these.
static void __rtos_update_locks(void) {}
static void __rtos_run_handler(int number) {}
static void __rtos_check_caller_priority(void) {}
static void __rtos_start_tick(void) {}
static void __rtos_enter_tick(void) {}

// What a thread does to a handler; see `Relation` in `cfa-firmware`.
enum __rtos_relation { RTOS_ADMITS, RTOS_MAY_MASK, RTOS_MASKS, RTOS_RUNS };

static unsigned __rtos_handler_locks[RTOS_MAX_HANDLERS] = {0};
static unsigned char __rtos_is_spawned[RTOS_MAX_HANDLERS] = {0};
static unsigned char __rtos_is_active[RTOS_MAX_HANDLERS] = {0};
// The number of the threads that may be masking each handler.
static unsigned char __rtos_may_be_masked[RTOS_MAX_HANDLERS] = {0};
static _Thread_local unsigned char __rtos_relations[RTOS_MAX_HANDLERS] = {0};
static unsigned __rtos_nesting = 0;

// The lock of any mask, which keeps out the kernel's own tick.
static unsigned __rtos_mask_lock = 0;
static _Thread_local int __rtos_is_masked = 0;

static void __rtos_set_masked(int is_masked) {
  if (is_masked == __rtos_is_masked || __rtos_kind == RTOS_KIND_HANDLER) return;
  __rtos_is_masked = is_masked;
  if (is_masked && __rtos_kind == RTOS_KIND_TASK) __rtos_lock_scheduler();
  if (is_masked) __rtos_take_turn(&__rtos_mask_lock);
  else __rtos_end_turn(&__rtos_mask_lock);
  if (!is_masked && __rtos_kind == RTOS_KIND_TASK) __rtos_unlock_scheduler();
}

static void __rtos_set_relation(int number, int relation) {
  unsigned *lock = &__rtos_handler_locks[number];
  int old = __rtos_relations[number];
  if (relation == old) return;
  __rtos_relations[number] = relation;
  if (old == RTOS_MAY_MASK) __rtos_may_be_masked[number] -= 1;
  if (old == RTOS_RUNS) __rtos_end_turn(lock);
  if (old == RTOS_MASKS) __give_lock(lock, 1, 1);
  if (relation == RTOS_MAY_MASK) __rtos_may_be_masked[number] += 1;
  if (relation == RTOS_RUNS) __rtos_take_turn(lock);
  if (relation == RTOS_MASKS) {
    __thread_await_turn(lock, RTOS_EXCLUSIVE);
    __take_lock(lock, 1, 1);
  }
}

// A handler is about to run, and certainly `preempts` the `other` one or not.
static void __rtos_check_nesting(int other, int preempts) {
  if (__rtos_is_active[other] && !preempts) {
    __over_approximate("whether its priority lets a handler run; see --priority-bits");
  }
}

// A handler comes before all tasks, and before the handlers that it has interrupted.
static void __rtos_set_active(int number, int is_active) {
  if (is_active && __rtos_may_be_masked[number]) {
    __over_approximate("whether its priority lets a handler run; see --priority-bits");
  }
  __rtos_is_active[number] = is_active;
  __rtos_nesting += is_active ? 1 : -1;
  __rtos_self->priority = is_active ? RTOS_HANDLER + __rtos_nesting : RTOS_DORMANT;
}

// These surround a write of a bit that enables a handler. What precedes the write happens before the handler's later
// runs, and its earlier runs happen before what follows.
static void __rtos_before_switch(int number) { __thread_release(&__rtos_handler_locks[number]); }

static void __rtos_after_switch(int number) {
  if (__rtos_kind != RTOS_KIND_HANDLER) __thread_await_turn(&__rtos_handler_locks[number], RTOS_EXCLUSIVE);
  __thread_acquire(&__rtos_handler_locks[number]);
}

// The task of a handler has its number in place of a priority of its own.
static void *__rtos_serve_interrupt(void *task) {
  __rtos_self = task;
  __rtos_kind = RTOS_KIND_HANDLER;
  int number = __rtos_self->base_priority;
  for (;;) {
    __thread_block(0, RTOS_ANY_TIME);
    __rtos_run_handler(number);
  }
}

static void __rtos_start_handler(int number) {
  if (__rtos_is_spawned[number]) return;
  __rtos_is_spawned[number] = 1;
  struct __rtos_task *task = __rtos_new(sizeof *task, 0, 0);
  task->priority = RTOS_DORMANT;
  task->base_priority = number;
  __thread_start(__rtos_serve_interrupt, task, &task->priority);
  __thread_yield();
}

static void __rtos_fail_precondition(void) { __invalid_argument(); }

// Keeps the functions that only generated code calls.
static void __rtos_link_handlers(void) {
  if (0) {
    __rtos_update_locks();
    __rtos_start_tick();
    __rtos_enter_tick();
    __rtos_set_masked(0);
    __rtos_set_relation(0, 0);
    __rtos_check_nesting(0, 0);
    __rtos_set_active(0, 0);
    __rtos_before_switch(0);
    __rtos_after_switch(0);
    __rtos_start_handler(0);
    __rtos_check_caller_priority();
    __rtos_fail_precondition();
  }
}
