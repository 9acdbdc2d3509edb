// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHOW(call) do { errno = 0; long it = (long)(call); printf("%s = %ld, %d\n", #call, it, it < 0 ? errno : 0); } while (0)

static int table[4] = {1}, ends[2];
static volatile int sender, code, forks;
static char large[200000];

static int status_of(pid_t child) {
  int status;
  return waitpid(child, &status, 0) == child ? status : -1;
}

static void note(int signal, siginfo_t *information, void *context) { sender = information->si_pid, code = information->si_code; }
static void count(void) { forks++; }

static void *relay(void *unused) {
  char byte;
  if (read(ends[0], &byte, 1) == 1) kill(getpid(), SIGUSR1);
  return 0;
}

static void at_end(void) {
  pid_t child = fork();
  if (!child) _exit(9);
  SHOW(status_of(child));
}

int main(void) {
  setvbuf(stdout, 0, _IONBF, 0);
  pthread_atfork(count, 0, count);
  int *block = calloc(1, 4), *shared = mmap(0, 4, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0), number;
  pipe(ends);
  pid_t child = fork();
  if (!child) {
    *shared = table[0] = 5;
    free(block);
    dprintf(ends[1], "%d", 4 + table[1]);
    usleep(1000);
    dprintf(ends[1], "2\n");
    write(ends[1], large, sizeof large);
    return forks;
  }
  table[1] = 3;
  close(ends[1]);
  FILE *stream = fdopen(ends[0], "r");
  SHOW(fscanf(stream, "%d", &number) + number);
  SHOW(fread(large, 1, sizeof large, stream));
  SHOW(fread(large, 1, 9, stream) + 10 * feof(stream));
  SHOW(ftell(stream));
  SHOW(status_of(child));
  SHOW(table[0] + 10 * *block + 100 * *shared);
  SHOW(wait(0));

  pipe(ends);
  close(ends[0]);
  if (!(child = fork())) return write(ends[1], "x", 1);
  SHOW(status_of(child));
  if (!(child = vfork())) table[2] = 7, close(1), _exit(3);
  SHOW(status_of(child) + table[2]);
  if (!(child = fork())) pause();
  SHOW(waitpid(child, 0, WNOHANG));
  SHOW(setpgid(child, 0) + kill(-child, SIGTERM));
  SHOW(status_of(child));
  SHOW(kill(child, 0));

  int file = open("lock", O_RDWR | O_CREAT, 0600);
  lockf(file, F_LOCK, 10);
  flock(file, LOCK_EX);
  if (!(child = fork())) {
    struct flock lock = {.l_type = F_RDLCK};
    SHOW(fcntl(file, F_SETLK, &lock));
    fcntl(file, F_GETLK, &lock);
    SHOW(lock.l_len + (lock.l_pid == getppid()));
    SHOW(flock(open("lock", O_RDONLY), LOCK_SH | LOCK_NB));
    SHOW(setsid() == getpid());
    return write(file, "abc", 3);
  }
  SHOW(status_of(child));
  SHOW(lseek(file, 0, SEEK_CUR));
  mkfifo("queue", 0600);
  if (!(child = fork())) return write(open("queue", O_WRONLY), "ab", 2);
  SHOW(read(open("queue", O_RDONLY), large, 9));
  SHOW(status_of(child));
  SHOW(system("true") + pclose(popen("true", "r")));
  SHOW(execl("./absent", "absent", NULL));
  SHOW(execl("/absent/absent", "absent", NULL));
  if (!(child = fork())) return *shared = 8, munmap(shared, 4);
  while (*(volatile int *)shared != 8) sched_yield();
  SHOW(status_of(child));

  struct sigaction action = {.sa_sigaction = note, .sa_flags = SA_SIGINFO};
  sigset_t all, none;
  sigfillset(&all);
  sigaction(SIGALRM, &action, 0);
  sigaction(SIGCHLD, &action, 0);
  sigaction(SIGUSR1, &action, 0);
  pipe(ends);
  setitimer(ITIMER_REAL, &(struct itimerval){{0, 5000}, {0, 5000}}, 0);
  SHOW(read(ends[0], large, 1));
  alarm(0);
  sigemptyset(&none);
  sigprocmask(SIG_BLOCK, &all, 0);
  if (!(child = fork())) return 0;
  SHOW(sigsuspend(&none));
  SHOW(sender == child && code == CLD_EXITED);
  pthread_t thread;
  pthread_create(&thread, 0, relay, 0);
  usleep(1000);
  write(ends[1], "x", 1);
  SHOW(sigsuspend(&none));
  SHOW(sender == getpid() && code == SI_USER);
  atexit(at_end);
  return pthread_join(thread, 0);
}
