// SPDX-License-Identifier: Apache-2.0
// Models of <signal.h> on Linux. A pass calls `__deliver_signal` wherever a signal may arrive.

// No signal arrives between the calls of these two.
static void __begin_atomic(void) { return; }

static void __end_atomic(void) { return; }

// Between the calls of these two, no signal interrupts a handler. Either all that have a handler are
// blocked, or one is just being entered or left, and the signal could as well arrive before or after.
static void __hold_signals(void) { return; }

static void __admit_signals(void) { return; }

// The handler that takes only the number of its signal, or a null pointer.
static void **__plain_handler(int number) {
  static void *handlers[64];
  return &handlers[number & 63];
}

// The handler that was installed with SA_SIGINFO, or a null pointer.
static void **__detailed_handler(int number) {
  static void *handlers[64];
  return &handlers[number & 63];
}

static char *__is_ignored(int number) {
  static char ignored[64];
  return &ignored[number & 63];
}

static int *__signal_flags(int number) {
  static int flags[64];
  return &flags[number & 63];
}

// The signals that are blocked while the handler runs.
static unsigned long long *__handler_mask(int number) {
  static unsigned long long masks[64];
  return &masks[number & 63];
}

static unsigned long long *__blocked_signals(void) {
  static unsigned long long blocked;
  return &blocked;
}

// A superset of the signals that have a handler. Proofs about it need no invariant of an array.
static unsigned long long *__handled_signals(void) {
  static unsigned long long handled;
  return &handled;
}

// A superset of the signals that some handler leaves unblocked.
static unsigned long long *__nesting_signals(void) {
  static unsigned long long nesting;
  return &nesting;
}

// The signals that the program has sent to itself and that are not yet delivered.
static unsigned long long *__pending_signals(void) {
  static unsigned long long pending;
  return &pending;
}

// How many more times a pending signal has been sent. Only real-time signals are counted.
static unsigned *__queued_signals(int number) {
  static unsigned counts[64];
  return &counts[number & 63];
}

// The signals for which `siginterrupt` has turned off the restarting of system calls.
static unsigned long long *__interrupting_signals(void) {
  static unsigned long long interrupting;
  return &interrupting;
}

static unsigned long long __signal_bit(int number) { return 1ULL << (number - 1); }

// glibc reserves 32 and 33.
static int __is_signal(int number) {
  if (number >= 1 && number <= 64 && number != 32 && number != 33) return 1;
  __set_errno(22);
  return 0;
}

static unsigned long long __read_signals(const void *set) {
  const unsigned long *words = set;
  return sizeof(long) == 8 ? words[0] : words[0] | (unsigned long long)words[1] << 32;
}

static void __write_signals(void *set, unsigned long long signals) {
  unsigned long *words = set;
  words[0] = signals;
  if (sizeof(long) == 4) words[1] = signals >> 32;
}

// SIGKILL and SIGSTOP cannot be blocked.
static unsigned long long __blockable(unsigned long long signals) { return signals & ~0x40100ULL; }

// The default action is to do nothing for SIGCHLD, SIGCONT, SIGURG and SIGWINCH.
static int __is_ignored_by_default(int number) { return number == 17 || number == 18 || number == 23 || number == 28; }

int sigemptyset(void *set) {
  __write_signals(set, 0);
  return 0;
}

int sigfillset(void *set) {
  __write_signals(set, ~0x180000000ULL);
  return 0;
}

int sigaddset(void *set, int number) {
  if (!__is_signal(number)) return -1;
  __write_signals(set, __read_signals(set) | __signal_bit(number));
  return 0;
}

int sigdelset(void *set, int number) {
  if (!__is_signal(number)) return -1;
  __write_signals(set, __read_signals(set) & ~__signal_bit(number));
  return 0;
}

int sigismember(const void *set, int number) {
  if (number != 32 && number != 33 && !__is_signal(number)) return -1;
  return (__read_signals(set) & __signal_bit(number)) != 0;
}

// The handler, SIG_DFL or SIG_IGN.
static void *__disposition(int number) {
  if (*__is_ignored(number)) return (void *)1;
  void *handler = *__plain_handler(number);
  return handler ? handler : *__detailed_handler(number);
}

// The signals that a handler blocks. They include its own, except with SA_NODEFER.
static unsigned long long __blocked_by(int number, unsigned flags, unsigned long long mask) {
  return flags & 0x40000000 ? mask : mask | __signal_bit(number);
}

static void __set_action(int number, void *handler, int flags, unsigned long long mask) {
  *__plain_handler(number) = 0;
  *__detailed_handler(number) = 0;
  *__is_ignored(number) = handler == (void *)1;
  if (handler && handler != (void *)1) {
    if (flags & 4) *__detailed_handler(number) = handler;
    else *__plain_handler(number) = handler;
    *__handled_signals() |= __signal_bit(number);
    *__nesting_signals() |= ~__blocked_by(number, flags, mask);
    __admit_signals();
  } else {
    *__handled_signals() &= ~__signal_bit(number);
    if (handler || __is_ignored_by_default(number)) *__pending_signals() &= ~__signal_bit(number);
  }
  *__signal_flags(number) = flags;
  *__handler_mask(number) = __blockable(mask);
}

void *signal(int number, void *handler) {
  if (!__is_signal(number)) return (void *)-1;
  if (number == 9 || number == 19 || handler == (void *)-1) {
    __set_errno(22);
    return (void *)-1;
  }
  __begin_atomic();
  void *old = __disposition(number);
  int restarts = *__interrupting_signals() & __signal_bit(number) ? 0 : 0x10000000;
  // SA_RESETHAND and SA_NODEFER, or else SA_RESTART.
  if (__has_label("signal", "__sysv_signal")) __set_action(number, handler, (int)0xc0000000, 0);
  else __set_action(number, handler, restarts, __signal_bit(number));
  __end_atomic();
  return old;
}

int siginterrupt(int number, int interrupts) {
  if (!__is_signal(number)) return -1;
  if (number == 9 || number == 19) {
    __set_errno(22);
    return -1;
  }
  __begin_atomic();
  if (interrupts) {
    *__interrupting_signals() |= __signal_bit(number);
    *__signal_flags(number) &= ~0x10000000; // SA_RESTART
  } else {
    *__interrupting_signals() &= ~__signal_bit(number);
    *__signal_flags(number) |= 0x10000000;
  }
  __end_atomic();
  return 0;
}

// The structure has a handler, a set of 128 bytes, and flags. glibc may add SA_RESTORER to those.
int sigaction(int number, const void *action, void *old) {
  if (!__is_signal(number)) return -1;
  if (action && (number == 9 || number == 19)) {
    __set_errno(22);
    return -1;
  }
  __begin_atomic();
  void *handler = __disposition(number);
  int flags = *__signal_flags(number);
  unsigned long long mask = *__handler_mask(number);
  if (action) {
    const char *set = (const char *)action + sizeof(void *);
    __set_action(number, *(void *const *)action, *(const int *)(set + 128), __read_signals(set));
  }
  if (old) {
    char *set = (char *)old + sizeof(void *);
    *(void **)old = handler;
    __write_signals(set, mask);
    *(int *)(set + 128) = __choose_implementation() ? flags | 0x04000000 : flags;
  }
  __end_atomic();
  return 0;
}

// The members of `siginfo_t` from `si_errno` to `si_value` are inputs.
static void __call_detailed(void *handler, int number) {
  int info[32] = {number};
  static long context[128];
  for (int i = 1; i < 8; i++) info[i] = __choose_implementation();
  ((void (*)(int, void *, void *))handler)(number, info, context);
}

static int __has_handler(int number) { return *__plain_handler(number) || *__detailed_handler(number); }

// The start of the object that holds the alternate stack, or a null pointer.
static void **__signal_stack(void) {
  static void *start;
  return &start;
}

// The lowering calls this at `sigaltstack`, which leaves the old stack in place if it fails.
void __note_signal_stack(void *start) {
  if (!*__signal_stack() || __unmodelled_bool()) *__signal_stack() = start;
}

// A handler with SA_ONSTACK among its flags has its frames on the alternate stack.
static void __use_signal_stack(unsigned flags) {
  void *start = *__signal_stack();
  if (start && flags & 0x08000000) __change_object(start);
}

// Called in pairs, of which the second call undoes the first. So a loop with a contract may run a handler.
static void __mask_for_handler(unsigned long long mask) { *__blocked_signals() = mask; }

// Ends the atomic operation of its caller, and runs the handler of a signal as SA_NODEFER and
// SA_RESETHAND say. It runs with the signals in `mask` blocked too. If it leaves by `longjmp`, all
// stay blocked. If it returns, signals are held.
static void __run_handler(int number, unsigned long long mask) {
  void *plain = *__plain_handler(number), *detailed = *__detailed_handler(number);
  unsigned flags = *__signal_flags(number);
  unsigned long long blocked = *__blocked_signals();
  __mask_for_handler(mask | __blocked_by(number, flags, *__handler_mask(number)));
  if (*__handled_signals() & *__nesting_signals()) __admit_signals();
  else __hold_signals();
  if (flags & 0x80000000) *__plain_handler(number) = 0, *__detailed_handler(number) = 0;
  IF_USED(SetsSignalStack) __use_signal_stack(flags);
  __end_atomic();
  if (plain) ((void (*)(int))plain)(number);
  else if (detailed) __call_detailed(detailed, number);
  __hold_signals();
  IF_USED(SetsSignalStack) __use_signal_stack(flags);
  __mask_for_handler(blocked);
}

// Ends the atomic operation of its caller, and delivers one of the pending signals that are not in
// `mask`; POSIX does not say which. Returns whether a handler has run. The signals from SIGSTOP to
// SIGTTOU only stop the process for a while.
static int __take_signal(unsigned long long mask) {
  unsigned long long candidates = *__pending_signals() & ~mask;
  int number = 1;
  while (number < 64 && !(candidates & __signal_bit(number) && (candidates >> number == 0 || !__choose_implementation())))
    number++;
  if (*__queued_signals(number)) --*__queued_signals(number);
  else *__pending_signals() &= ~__signal_bit(number);
  return __act_on_signal(number, mask);
}

// The same for a given signal.
static int __act_on_signal(int number, unsigned long long mask) {
  if (__has_handler(number)) {
    __run_handler(number, mask);
    return 1;
  }
  if (!*__is_ignored(number) && !__is_ignored_by_default(number) && (number < 19 || number > 22)) _Exit(128 + number);
  __end_atomic();
  return 0;
}

static void __take_pending_signals(void) {
  while (*__pending_signals() & ~*__blocked_signals()) {
    // A signal from outside may come first, and the pending ones are then taken after its handler.
    __admit_signals();
    __begin_atomic();
    if (*__pending_signals() & ~*__blocked_signals()) __take_signal(*__blocked_signals());
    else __end_atomic();
  }
}

// Follows each step of the program that may unblock a signal or run a handler.
static void __resume_signals(void) {
  __take_pending_signals();
  __admit_signals();
}

// Runs the handler of a signal from outside that is not in `mask`.
static void __receive_signal(int number, unsigned long long mask) {
  __VERIFIER_assume(number >= 1 && number <= 64);
  __begin_atomic();
  unsigned long long possible = *__handled_signals() & ~mask;
  __VERIFIER_assume(possible != 0 && (possible & __signal_bit(number)) != 0);
  __VERIFIER_assume(__has_handler(number));
  __run_handler(number, mask);
}

// The caller holds signals meanwhile.
void __deliver_signal(int number) {
  __receive_signal(number, *__blocked_signals());
  __take_pending_signals();
}

// `abort` overrides the blocking of SIGABRT (POSIX.1-2024).
void __handle_abort(void) {
  if (!(*__handled_signals() & __signal_bit(6))) return;
  __begin_atomic();
  if (__has_handler(6)) __run_handler(6, *__blocked_signals());
  else __end_atomic();
  __admit_signals();
}

int raise(int number) {
  if (number == 0) return 0;
  if (!__is_signal(number)) return -1;
  __begin_atomic();
  // SIGCONT and the signals from SIGSTOP to SIGTTOU discard each other.
  if (number == 18) *__pending_signals() &= ~0x3c0000ULL;
  if (number >= 19 && number <= 22) *__pending_signals() &= ~__signal_bit(18);
  if (*__blocked_signals() & __signal_bit(number)) {
    if (!(*__pending_signals() & __signal_bit(number))) *__queued_signals(number) = 0;
    else if (number > 31) ++*__queued_signals(number);
    *__pending_signals() |= __signal_bit(number);
    __end_atomic();
  } else {
    __act_on_signal(number, *__blocked_signals());
    __resume_signals();
  }
  return 0;
}

// The number of this process, or 0 if the program has not yet asked for it.
static int *__own_process(void) {
  static int process;
  return &process;
}

// The result is an input. Linux has fewer than 2^22 processes.
int getpid(void) {
  if (*__own_process() == 0) {
    int process = __VERIFIER_nondet_int() & 0x3fffff;
    IF_USED(fork vfork) __note_processes(process, process);
    // A handler may have asked meanwhile.
    __sync_bool_compare_and_swap(__own_process(), 0, process ? process : 1);
  }
  return *__own_process();
}

// A number below -1 is a group of processes, 0 is the group of the caller, and -1 is all others.
int kill(int process, int number) {
  int is_own = process == 0 || (process > 0 && process == getpid());
  if (process < -1) {
    __over_approximate("whether the process belongs to the group that it sends a signal to");
    is_own = __VERIFIER_nondet_bool();
  }
  if (is_own && (number == 32 || number == 33)) {
    __over_approximate("whether the process survives a signal that the C library reserves");
    return 0;
  }
  if (is_own) return raise(number);
  if (__VERIFIER_nondet_bool()) {
    __set_errno(3); // ESRCH
  } else if (number < 0 || number > 64) {
    __set_errno(22);
  } else if (__VERIFIER_nondet_bool()) {
    __set_errno(1); // EPERM
  } else {
    return 0;
  }
  return -1;
}

int killpg(int group, int number) {
  if (group >= 0) return kill(-group, number);
  __set_errno(22);
  return -1;
}

// Waits until a handler has run for a signal from outside that is not in `mask`.
static void __await_signal(unsigned long long mask) {
  if (*__handled_signals() & ~mask) __receive_signal(__arriving_signal(), mask);
  else __over_approximate("whether code that is not analysed handles a signal");
}

int pause(void) {
  __await_signal(*__blocked_signals());
  __resume_signals();
  __set_errno(4); // EINTR
  return -1;
}

// A signal from outside may come before a pending one. Once a handler has run, further pending
// signals may wait for the old mask to let them through.
int sigsuspend(const void *set) {
  unsigned long long mask = __blockable(__read_signals(set));
  int is_interrupted = 0;
  __begin_atomic();
  while (*__pending_signals() & ~mask && !(is_interrupted && __choose_implementation())) {
    int arriving = __arriving_signal();
    if (arriving) {
      __end_atomic();
      __receive_signal(arriving, mask);
      is_interrupted = 1;
    } else {
      is_interrupted |= __take_signal(mask);
    }
    __begin_atomic();
  }
  __end_atomic();
  if (!is_interrupted) __await_signal(mask);
  __resume_signals();
  __set_errno(4); // EINTR
  return -1;
}

// Blocks, unblocks or sets signals as `how` is 0, 1 or 2. Returns those that were blocked.
static unsigned long long __change_mask(int how, unsigned long long signals) {
  unsigned long long blocked = *__blocked_signals(), given = __blockable(signals) & ~0x180000000ULL;
  *__blocked_signals() = how == 0 ? blocked | given : how == 1 ? blocked & ~given : given;
  return blocked;
}

int pthread_sigmask(int how, const void *set, void *old) {
  if (set && (how < 0 || how > 2)) return 22;
  __begin_atomic();
  unsigned long long blocked = set ? __change_mask(how, __read_signals(set)) : *__blocked_signals();
  if (old) __write_signals(old, blocked);
  __end_atomic();
  if (set && how != 0) __resume_signals();
  return 0;
}

int sigprocmask(int how, const void *set, void *old) {
  if (pthread_sigmask(how, set, old) == 0) return 0;
  __set_errno(22);
  return -1;
}

int sigblock(int signals) { return __change_mask(0, (unsigned)signals); }

int sigsetmask(int signals) {
  int blocked = __change_mask(2, (unsigned)signals);
  __resume_signals();
  return blocked;
}

// The first 12 bytes of a `jmp_buf` tell where to jump. Whether it has a mask follows, and that mask.
void __save_signal_mask(void *buffer, int saves) {
  __begin_atomic();
  ((int *)buffer)[3] = saves;
  if (saves) __write_signals((char *)buffer + 16, *__blocked_signals());
  __end_atomic();
}

void __restore_signal_mask(const void *buffer) {
  if (!((const int *)buffer)[3]) return;
  *__blocked_signals() = __read_signals((const char *)buffer + 16);
  __resume_signals();
}

// Time is not modelled. The signal of a timer may arrive at any time if it has a handler, and
// otherwise never does. An execution in which it comes late is real only if nothing waits for it.
static void __start_timer(void) { __over_approximate("whether a timer expires while the program waits"); }

// Whether the program has ever started a timer.
static char *__has_timer(void) {
  static char has_timer;
  return &has_timer;
}

// Starts or stops a timer. Returns whether one may have been running.
static int __set_timer(int starts) {
  int had_timer = *__has_timer();
  if (starts) {
    *__has_timer() = 1;
    __start_timer();
  }
  return had_timer;
}

unsigned alarm(unsigned seconds) { return __set_timer(seconds != 0) ? __unmodelled_int() : 0; }

unsigned ualarm(unsigned microseconds, unsigned interval) {
  if (microseconds < 1000000 && interval < 1000000) return __set_timer(microseconds != 0) ? __unmodelled_int() : 0;
  __set_errno(22);
  return -1;
}

// The structure has the seconds and microseconds of the interval, and then those of the first expiry.
int setitimer(int which, const void *value, void *old) {
  const long *given = value;
  int starts = 0, is_valid = which >= 0 && which <= 2;
  if (given) {
    starts = given[2] != 0 || given[3] != 0;
    is_valid &= given[0] >= 0 && given[2] >= 0 && (unsigned long)given[1] < 1000000 && (unsigned long)given[3] < 1000000;
  }
  if (!is_valid) {
    __set_errno(22);
    return -1;
  }
  int had_timer = __set_timer(starts);
  if (old)
    for (int i = 0; i < 4; i++) ((long *)old)[i] = had_timer ? __unmodelled_longlong() : 0;
  return 0;
}
