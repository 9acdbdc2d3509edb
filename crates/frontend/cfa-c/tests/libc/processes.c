// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static char *const arguments[] = {"true", NULL}, *const empty[] = {NULL};
static int child, status = -1;

static void handler(void) { see(9); }
static void first(void) { status = status * 3 + 1; }
static void second(void) { status = status * 5 + 2; }
// Only the parent is observed, unless the child calls `see`.
#define WITH_CHILD(code) (child = CALL(fork)) == 0 ? _exit(code) : see(child),

static void cases(void) {
  CASE WITH_CHILD(3) SEE(waitpid, child, &status, 0), see(status), SEE(waitpid, child, &status, WNOHANG), see(status);
  CASE WITH_CHILD(0) SEE(wait, NULL), SEE(wait, &status), see(status);
  CASE WITH_CHILD(1) SEE(wait3, &status, 0, NULL), see(status);
  CASE WITH_CHILD(1) SEE(wait4, child, &status, 0, NULL), see(status);
  CASE if (fork() == 0) see(status), SEE(wait, NULL); else wait(NULL), _exit(0);
  CASE SEE(pthread_atfork, first, first, NULL), SEE(pthread_atfork, second, second, first), WITH_CHILD(0) wait(NULL), see(status);
  // A pending signal would end the child.
  CASE {
    sigset_t all;
    sigfillset(&all), sigprocmask(SIG_BLOCK, &all, NULL), raise(SIGTERM);
    if (fork() == 0) see(sigprocmask(SIG_UNBLOCK, &all, NULL));
    else wait(NULL), _exit(0);
  }
  CASE if (CALL(vfork) == 0) see(1), _exit(0); else _exit(0);
  CASE SEE(execv, "missing", arguments), SEE(execvp, "./missing", arguments), SEE(execve, "/", arguments, empty), SEE(execvpe, "/", arguments, empty);
  CASE SEE(execl, "missing", "a", "b", NULL), SEE(execlp, "./missing", "a", NULL), SEE(execle, "missing", "a", NULL, empty);
  CASE SEE(atexit, handler), CALL(execvp, "true", arguments), see(1);
}
