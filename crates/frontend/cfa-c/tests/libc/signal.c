// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <setjmp.h>
#include <signal.h>
#include <sys/time.h>
#include <unistd.h>

static const int numbers[] = {-1, 0, 1, SIGKILL, SIGUSR1, SIGSTOP, 31, 32, 34, 64, 65};
static sigset_t set, old;

#ifdef NATIVE
// The models assume that no signal is ignored at the start. Under nohup, SIGHUP is.
__attribute__((constructor)) static void reset_signals(void) {
  for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
  errno = 0;
}
#endif

static void see_blocked(void) {
  sigprocmask(SIG_BLOCK, 0, &old);
  see(sigismember(&old, SIGUSR1)), see(sigismember(&old, SIGUSR2)), see(sigismember(&old, SIGKILL));
}
static void plain(int number) { see(number), see_blocked(); }
static void detailed(int number, siginfo_t *info, void *context) { see(number), see(info->si_signo); }
static void resend(int number) { signal(number, SIG_DFL), raise(number), see(7); }
static sigjmp_buf target;
static void jump(int number) { siglongjmp(target, 1); }
static void block(int number) { sigaddset(&set, number), sigprocmask(SIG_BLOCK, &set, 0); }
static void see_handler(__sighandler_t handler) {
  see(handler == SIG_ERR ? -1 : handler == SIG_DFL ? 0 : handler == SIG_IGN ? 1 : 2 + (handler == plain));
}
static void install(int flags) {
  struct sigaction action = {.sa_handler = plain, .sa_flags = flags}, before;
  if (flags & SA_SIGINFO) action.sa_sigaction = detailed;
  sigaddset(&action.sa_mask, SIGUSR2);
  SEE(sigaction, SIGUSR1, &action, &before), see_handler(before.sa_handler);
  SEE(sigaction, SIGUSR1, 0, &before), see(before.sa_flags & ~0x04000000);
  see(sigismember(&before.sa_mask, SIGUSR2));
}

static void cases(void) {
  CASE EACH(i, numbers) SEE(sigemptyset, &set), SEE(sigaddset, &set, numbers[i]), SEE(sigismember, &set, numbers[i]);
  CASE EACH(i, numbers) SEE(sigfillset, &set), SEE(sigismember, &set, numbers[i]), SEE(sigdelset, &set, numbers[i]), see(set.__val[0]);
  CASE EACH(i, numbers) SEE_AS(see_handler, signal, numbers[i], plain), SEE_AS(see_handler, signal, numbers[i], SIG_IGN);
  CASE EACH(i, numbers) SEE(sigaction, numbers[i], 0, 0);
  CASE signal(SIGUSR1, plain), SEE(raise, SIGUSR1), SEE(raise, SIGUSR1), see_blocked();
  CASE signal(SIGUSR1, SIG_IGN), SEE(raise, SIGUSR1), SEE_AS(see_handler, signal, SIGUSR1, SIG_DFL), SEE(raise, SIGUSR1);
  CASE SEE(raise, 0), SEE(raise, 65), SEE(raise, SIGCHLD), SEE(raise, SIGURG), SEE(raise, SIGWINCH), SEE(raise, SIGTERM);
  CASE signal(SIGUSR1, resend), SEE(raise, SIGUSR1);
  CASE install(0), SEE(raise, SIGUSR1);
  CASE install(SA_NODEFER), SEE(raise, SIGUSR1);
  CASE install(SA_RESETHAND), SEE(raise, SIGUSR1), SEE(raise, SIGUSR1);
  CASE install(SA_SIGINFO), SEE(raise, SIGUSR1);
  CASE sigfillset(&set), SEE(sigprocmask, 3, &set, 0), SEE(sigprocmask, SIG_SETMASK, &set, 0), see_blocked();
  CASE signal(SIGUSR1, plain), sigaddset(&set, SIGUSR1), SEE(sigprocmask, SIG_BLOCK, &set, 0), SEE(raise, SIGUSR1), SEE(raise, SIGUSR1), SEE(sigprocmask, SIG_UNBLOCK, &set, 0);
  CASE signal(40, plain), block(40), raise(40), raise(40), SEE(pthread_sigmask, 3, &set, 0), SEE(pthread_sigmask, SIG_UNBLOCK, &set, 0);
  CASE signal(SIGUSR1, plain), block(SIGUSR1), block(SIGCHLD), raise(SIGUSR1), raise(SIGCHLD), SEE(sigsetmask, 0);
  CASE block(SIGUSR1), raise(SIGUSR1), signal(SIGUSR1, SIG_IGN), signal(SIGUSR1, plain), SEE(sigsetmask, 0);
  CASE SEE(sigblock, 1 << SIGUSR1 - 1), SEE(sigblock, -1), see_blocked(), SEE(sigsetmask, 1 << SIGUSR2 - 1), see_blocked();
  CASE EACH(i, numbers) SEE(siginterrupt, numbers[i], 1);
  CASE { struct sigaction now; siginterrupt(SIGUSR1, 1), signal(SIGUSR1, plain), sigaction(SIGUSR1, 0, &now), see(now.sa_flags & SA_RESTART); }
  CASE signal(SIGUSR1, plain), see(CALL(getpid) > 0), SEE(kill, getpid(), SIGUSR1), SEE(kill, getpid(), 0), SEE(kill, getpid(), 65);
  CASE SEE(kill, INT_MAX, 0), SEE(killpg, -1, 0), SEE(killpg, 0, 0);
  CASE signal(SIGALRM, plain), alarm(1), SEE(pause);
  CASE SEE(alarm, 0), SEE(alarm, 100), SEE(alarm, 0);
  CASE SEE(ualarm, 0, 0), SEE(ualarm, 1000000, 0), SEE(ualarm, 0, 1000000);
  CASE { struct itimerval value = {{0, 0}, {100, 0}}, old; SEE(setitimer, 3, &value, 0), SEE(setitimer, ITIMER_REAL, &value, &old), see(old.it_value.tv_sec); }
  CASE { struct itimerval value = {{0, 0}, {0, 1000000}}; SEE(setitimer, ITIMER_REAL, &value, 0); }
  CASE signal(SIGUSR1, plain), block(SIGUSR1), block(SIGUSR2), raise(SIGUSR1), sigemptyset(&set), SEE(sigsuspend, &set), see_blocked();
  CASE { signal(SIGUSR1, jump), block(SIGUSR2); if (!sigsetjmp(target, 1)) sigsetmask(0), raise(SIGUSR1); see_blocked(); }
  CASE { signal(SIGUSR1, jump), block(SIGUSR2); if (!sigsetjmp(target, 0)) sigsetmask(0), raise(SIGUSR1); see_blocked(); }
  CASE { signal(SIGUSR1, jump); if (!setjmp(target)) raise(SIGUSR1); see_blocked(); }
  CASE { signal(SIGUSR1, jump); if (!(setjmp)(target)) raise(SIGUSR1); see_blocked(); }
}
