// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/signalfd.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define SHOW(call) do { errno = 0; long it = (long)(call); printf("%s = %ld, %d\n", #call, it, it < 0 ? errno : 0); } while (0)

static void describe(int number, siginfo_t *information, void *context) {
  printf("signal %d, code %d, value %d\n", number, information->si_code, information->si_value.sival_int);
}

static void handle(int number) { printf("signal %d\n", number); }

static sigset_t all, none;

static void timers(void) {
  timer_t timer, silent;
  struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGRTMIN, .sigev_value.sival_int = 42};
  struct itimerspec soon = {.it_value = {0, 1000000}}, often = {{0, 1000000}, {0, 1000000}}, left;
  SHOW(timer_create(99, 0, &timer));
  SHOW(timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_signo = 99}, &timer));
  SHOW(timer_create(CLOCK_MONOTONIC, &event, &timer));
  SHOW(timer_settime(timer, 0, &(struct itimerspec){.it_value = {0, -1}}, 0));
  SHOW(timer_settime(timer, 0, &soon, 0));
  SHOW(sigsuspend(&none));
  SHOW((timer_gettime(timer, &left), left.it_value.tv_nsec));

  siginfo_t information;
  timer_settime(timer, 0, &often, 0);
  usleep(10000);
  SHOW(sigwaitinfo(&all, &information));
  SHOW(information.si_overrun > 2 && information.si_overrun == timer_getoverrun(timer));
  struct signalfd_siginfo entry;
  SHOW(read(signalfd(-1, &all, 0), &entry, sizeof entry));
  printf("%d %d %d\n", entry.ssi_signo, entry.ssi_code, entry.ssi_int);
  SHOW(timer_delete(timer));
  SHOW(timer_delete(timer));
  signal(SIGRTMIN, SIG_IGN);

  timer_create(CLOCK_REALTIME, &(struct sigevent){.sigev_notify = SIGEV_NONE}, &silent);
  timer_settime(silent, TIMER_ABSTIME, &(struct itimerspec){{7}, {time(0) + 1000}}, 0);
  SHOW((timer_gettime(silent, &left), left.it_value.tv_sec / 300 + left.it_interval.tv_sec));
  fflush(stdout);
  int status;
  if (!fork()) _exit(timer_gettime(silent, &left) ? errno : 0);
  SHOW((wait(&status), WEXITSTATUS(status)));
  signal(SIGCHLD, SIG_DFL);
  timer_create(CLOCK_REALTIME, 0, &timer);
  timer_settime(timer, TIMER_ABSTIME, &(struct itimerspec){.it_value = {1}}, 0);
  SHOW(sigwaitinfo(&all, 0));
}

static void alarms(void) {
  SHOW(ualarm(1000, 0));
  SHOW(sigwaitinfo(&all, 0));
  alarm(1000);
  SHOW(alarm(0) > 900);
  SHOW(setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {0, 1000000}}, 0));
  SHOW(getitimer(9, &(struct itimerval){0}));
  SHOW(timerfd_create(99, 0));
  SHOW(timerfd_settime(timerfd_create(CLOCK_REALTIME, 0), 8, &(struct itimerspec){0}, 0));
  SHOW(clock_nanosleep(99, 0, &(struct timespec){0}, 0));
  SHOW(clock_gettime(99, &(struct timespec){0}));
  struct timespec resolution;
  SHOW((clock_getres(CLOCK_MONOTONIC, &resolution), resolution.tv_sec));
}

static void queues(void) {
  union sigval value;
  for (value.sival_int = 1; value.sival_int < 4; value.sival_int++) {
    SHOW(sigqueue(getpid(), SIGRTMAX, value));
    sigqueue(getpid(), SIGUSR2, value);
  }
  SHOW(sigqueue(getpid(), 99, value));
  SHOW(sigprocmask(SIG_SETMASK, &none, 0));
  signal(SIGHUP, handle);
  signal(SIGTERM, handle);
  SHOW(sighold(SIGHUP) || sighold(SIGTERM) || sighold(SIGUSR1));
  SHOW(raise(SIGTERM) || raise(SIGHUP) || raise(SIGUSR1) || sigignore(SIGUSR1));
  SHOW(sigrelse(SIGUSR1));
  SHOW(sigprocmask(SIG_SETMASK, &none, 0));
  SHOW(sigismember(&all, 32));
  SHOW(sigaddset(&none, 33));
  SHOW(signal(32, handle));
}

int main(void) {
  sigfillset(&all);
  sigprocmask(SIG_BLOCK, &all, 0);
  struct sigaction action = {.sa_sigaction = describe, .sa_flags = SA_SIGINFO};
  sigaction(SIGRTMIN, &action, 0);
  sigaction(SIGRTMAX, &action, 0);
  sigaction(SIGUSR2, &action, 0);
  timers();
  alarms();
  queues();
}
