// SPDX-License-Identifier: Apache-2.0
// Models of <signal.h> on Linux. A pass calls `__deliver_signal` wherever a signal may arrive.

// No signal arrives between the calls of these two.
static void __begin_atomic(void) { return; }

static void __end_atomic(void) { return; }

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

// The signal that was raised while it was blocked, or 0.
static int *__pending_signal(void) {
  static int pending;
  return &pending;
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

static void __set_action(int number, void *handler, int flags, unsigned long long mask) {
  *__plain_handler(number) = 0;
  *__detailed_handler(number) = 0;
  *__is_ignored(number) = handler == (void *)1;
  if (handler == (void *)1) {
    if (*__pending_signal() == number) *__pending_signal() = 0;
  } else if (flags & 4) {
    *__detailed_handler(number) = handler;
  } else {
    *__plain_handler(number) = handler;
  }
  if (handler && handler != (void *)1) *__handled_signals() |= __signal_bit(number);
  else *__handled_signals() &= ~__signal_bit(number);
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
  // SA_RESETHAND and SA_NODEFER, or else SA_RESTART.
  if (__has_label("signal", "__sysv_signal")) __set_action(number, handler, (int)0xc0000000, 0);
  else __set_action(number, handler, 0x10000000, __signal_bit(number));
  __end_atomic();
  return old;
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
  static int info[32];
  static long context[128];
  info[0] = number;
  for (int i = 1; i < 8; i++) info[i] = __choose_implementation();
  ((void (*)(int, void *, void *))handler)(number, info, context);
}

// Runs the handler of a signal, if it has one, as SA_NODEFER and SA_RESETHAND say.
static int __handle_signal(int number) {
  __begin_atomic();
  void *plain = *__plain_handler(number), *detailed = *__detailed_handler(number);
  unsigned flags = *__signal_flags(number);
  unsigned long long blocked = *__blocked_signals();
  if (!plain && !detailed) {
    __end_atomic();
    return 0;
  }
  *__blocked_signals() |= *__handler_mask(number) | (flags & 0x40000000 ? 0 : __signal_bit(number));
  if (flags & 0x80000000) *__plain_handler(number) = 0, *__detailed_handler(number) = 0;
  __end_atomic();
  if (plain) ((void (*)(int))plain)(number);
  else __call_detailed(detailed, number);
  *__blocked_signals() = blocked;
  return 1;
}

// By default a signal ends the process, unless it is SIGCHLD, SIGURG or SIGWINCH, or one of those
// from SIGCONT to SIGTTOU.
static void __take_signal(int number) {
  if (__handle_signal(number) || *__is_ignored(number)) return;
  if ((number < 17 || number > 23) && number != 28) _Exit(128 + number);
}

static void __take_pending_signal(void) {
  for (int number; (number = *__pending_signal()) != 0;) {
    if (*__blocked_signals() & __signal_bit(number)) return;
    *__pending_signal() = 0;
    __take_signal(number);
  }
}

void __deliver_signal(int number) {
  __VERIFIER_assume(number >= 1 && number <= 64);
  unsigned long long possible = *__handled_signals() & ~*__blocked_signals();
  __VERIFIER_assume(possible != 0 && (possible & __signal_bit(number)) != 0);
  __VERIFIER_assume(__handle_signal(number));
  __take_pending_signal();
}

// `abort` overrides the blocking of SIGABRT (POSIX.1-2024).
void __handle_abort(void) {
  if (*__handled_signals() & __signal_bit(6)) __handle_signal(6);
}

int raise(int number) {
  if (number == 0) return 0;
  if (!__is_signal(number)) return -1;
  if (!(*__blocked_signals() & __signal_bit(number))) {
    __take_signal(number);
  } else if (*__pending_signal() == 0) {
    *__pending_signal() = number;
  } else if (*__pending_signal() != number || number > 31) {
    __unsupported("more than one pending signal");
  }
  __take_pending_signal();
  return 0;
}

int sigprocmask(int how, const void *set, void *old) {
  if (set && (how < 0 || how > 2)) {
    __set_errno(22);
    return -1;
  }
  __begin_atomic();
  unsigned long long blocked = *__blocked_signals();
  if (set) {
    unsigned long long given = __blockable(__read_signals(set)) & ~0x180000000ULL;
    *__blocked_signals() = how == 0 ? blocked | given : how == 1 ? blocked & ~given : given;
  }
  if (old) __write_signals(old, blocked);
  __end_atomic();
  __take_pending_signal();
  return 0;
}
