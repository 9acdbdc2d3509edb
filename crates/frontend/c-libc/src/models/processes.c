// SPDX-License-Identifier: Apache-2.0
// Models of `fork`, the `exec` family and <sys/wait.h>. An execution follows one process: after `fork`
// it is an input whether that is the parent or the child. Neither can change the memory of the other.

// In a counterexample the children have consecutive identifiers. This is the first, or 0.
int *__first_child(void) {
  static int child;
  return &child;
}

// The children that have not been waited for; the first has the lowest bit. Proofs do not rely on it.
unsigned long long *__children(void) {
  static unsigned long long set;
  return &set;
}

// The identifiers of Linux are below 2^22, and 1 is that of the first process.
int __any_process(void) {
  int process = __VERIFIER_nondet_int() & 0x3fffff;
  return process < 2 ? 2 : process;
}

// Notes a range of new identifiers. In a counterexample they lie outside all earlier ones, so that no
// two processes have the same, and none is 1.
void __note_processes(int first, int last) {
  static int least, greatest;
  if (first < 2 || (first <= greatest && last >= least)) __over_approximate("whether two processes have the same identifier");
  if (!least || first < least) least = first;
  if (last > greatest) greatest = last;
}

// Returns the identifier of a new child.
int __new_child(void) {
  static unsigned count;
  if (!*__first_child()) {
    *__first_child() = __any_process();
    IF_USED(getpid kill killpg) __note_processes(*__first_child(), *__first_child() + 63);
  }
  if (count >= 64 || *__first_child() + count > 0x3fffff || (count > 0 && __is_unusual())) {
    __over_approximate("whether children have consecutive identifiers");
    return __any_process();
  }
  *__children() |= 1ull << count;
  return *__first_child() + count++;
}

// A child has no pending signals, and a number of its own.
void __forget_signals_of_parent(void) {
  IF_USED(raise kill killpg signal sigaction) *__pending_signals() = 0;
  IF_USED(getpid kill killpg) *__own_process() = 0;
}

// The child has no children, and its thread owns no lock.
void __become_child(void) {
  *__children() = 0;
  *__thread_number() += 1;
  __forget_signals_of_parent();
}

// The latest registration by `pthread_atfork`. Each has five words: the previous one, the next one, and its handlers.
void ***__fork_handlers(void) {
  static void **latest;
  return &latest;
}

// ENOMEM is 12.
int pthread_atfork(void (*prepare)(void), void (*parent)(void), void (*child)(void)) {
  __over_approximate("whether the handlers of 'fork' are registered");
  if (__unmodelled_bool()) return 12;
  void **added = __new_object(5 * sizeof *added, sizeof *added), **latest = *__fork_handlers();
  added[0] = latest, added[1] = 0, added[2] = prepare, added[3] = parent, added[4] = child;
  if (latest) latest[1] = added;
  *__fork_handlers() = added;
  return 0;
}

// Runs the handlers that precede a fork, the latest first. Returns that registration.
void **__prepare_fork(void) {
  void **latest = *__fork_handlers();
  for (void **each = latest; each; each = each[0])
    if (each[2]) ((void (*)(void))each[2])();
  return latest;
}

// Runs the handlers of the parent or of the child up to the `latest` registration, even if the fork has failed.
void __finish_fork(void **latest, _Bool is_child) {
  void **each = latest;
  while (each && each[0]) each = each[0];
  for (; each; each = each == latest ? 0 : each[1]) {
    void *handler = is_child ? each[4] : each[3];
    if (handler) ((void (*)(void))handler)();
  }
}

int fork(void) {
  IF_USED(pthread_atfork) void **handlers = __prepare_fork();
  IF_USED(pthread_create thrd_create) __unsupported("'fork' in a program with threads");
  if (__status()) {
    IF_USED(pthread_atfork) __finish_fork(handlers, 0), __clobber_errno();
    return -1;
  }
  if (!__VERIFIER_nondet_bool()) {
    int child = __new_child();
    IF_USED(pthread_atfork) __finish_fork(handlers, 0);
    return child;
  }
  __become_child();
  IF_USED(pthread_atfork) __finish_fork(handlers, 1);
  return 0;
}

// The effect of `changes process` in an entry. Not each such function runs the handlers of `fork`.
void __may_become_child(void) {
  IF_USED(pthread_atfork) void **handlers = __unmodelled_bool() ? __prepare_fork() : 0;
  _Bool is_child = __unmodelled_bool();
  if (is_child) __become_child();
  IF_USED(pthread_atfork) __finish_fork(handlers, is_child);
}

// The child runs in the memory of the parent, which waits until it calls `exec` or ends. The lowering adds what it may change.
int vfork(void) {
  if (__status()) return -1;
  if (__VERIFIER_nondet_bool()) {
    *__children() = 0;
    __forget_signals_of_parent();
    return 0;
  }
  return __new_child();
}

// Reads a null-terminated vector of strings. Linux takes a null pointer for an empty one.
void __read_strings(char *const *strings) {
  for (size_t i = 0; strings && strings[i]; i++) strlen(strings[i]);
}

// Fails, or replaces the program without running its exit handlers.
int __execute(void) {
  if (!__status()) _Exit(0);
  return -1;
}

int execve(const char *path, char *const *arguments, char *const *environment) {
  __read_strings(arguments);
  __read_strings(environment);
  return __execute();
}

int execvpe(const char *file, char *const *arguments, char *const *environment) { return execve(file, arguments, environment); }

int execv(const char *path, char *const *arguments) { return execve(path, arguments, 0); }

int execvp(const char *file, char *const *arguments) { return execve(file, arguments, 0); }

// The same for a list of arguments, after whose null pointer `execle` has the environment.
int __execute_list(const char *argument, __builtin_va_list others, _Bool has_environment) {
  for (; argument; argument = __builtin_va_arg(others, const char *)) strlen(argument);
  if (has_environment) __read_strings(__builtin_va_arg(others, char *const *));
  return __execute();
}

int execl(const char *path, const char *first, ...) {
  __builtin_va_list others;
  __builtin_va_start(others, first);
  return __execute_list(first, others, 0);
}

int execlp(const char *file, const char *first, ...) {
  __builtin_va_list others;
  __builtin_va_start(others, first);
  return __execute_list(first, others, 0);
}

int execle(const char *path, const char *first, ...) {
  __builtin_va_list others;
  __builtin_va_start(others, first);
  return __execute_list(first, others, 1);
}

// Returns the child that is asked for, or else the oldest; 0 is possible with WNOHANG, which is 1. How a
// child has ended follows from its own execution, of which that of the parent knows nothing.
int waitpid(int process, int *status, int options) {
  if (__status()) return -1;
  int child = process > 0 ? process : *__first_child() + __lowest_absent(~*__children());
  unsigned index = child - *__first_child();
  _Bool is_known = process >= -1 && index < 64 && *__children() >> index & 1;
  if (__is_unusual()) {
    __over_approximate("whether waiting yields the oldest of the children that the program has forked");
    if (process <= 0) child = __any_process();
  } else if (!is_known) {
    __set_errno(10); // ECHILD
    return -1;
  }
  if (options & 1 && __VERIFIER_nondet_bool()) return 0;
  if (is_known) *__children() &= ~(1ull << index);
  if (status) *status = __unspecified("result of waiting for a child in its status");
  return child < 1 ? 1 : child > 0x3fffff ? 0x3fffff : child;
}

int wait(int *status) { return waitpid(-1, status, 0); }

// Only without the usage of resources, like the next.
int wait3(int *status, int options, void *usage) { return waitpid(-1, status, options); }

int wait4(int process, int *status, int options, void *usage) { return waitpid(process, status, options); }
