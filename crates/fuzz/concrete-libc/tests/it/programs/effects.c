// Each call that changes the state of the process is followed by one that shows the change.
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libintl.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#define SHOW(value) printf("%s: %ld\n", #value, (long)(value))

static void descriptors(void) {
  int file = open("docs/a.txt", O_RDONLY | O_CLOEXEC), other = open("docs/a.txt", O_RDONLY), rest;
  SHOW(fcntl(dup(file), F_GETFD));
  SHOW(fcntl(dup2(file, file), F_GETFD));
  SHOW(fcntl(dup3(other, 40, O_CLOEXEC), F_GETFD));
  SHOW(fcntl(fcntl(other, F_DUPFD_CLOEXEC, 0), F_GETFD));
  SHOW(fcntl(other, F_GETFD));
  SHOW(fcntl(fileno(fopen("docs/a.txt", "re")), F_GETFD));
  SHOW(ioctl(file, FIONREAD, &rest) ? -1 : rest);
  SHOW(flock(file, LOCK_EX));
  SHOW(flock(other, LOCK_SH | LOCK_NB));
  SHOW(flock(file, LOCK_UN) || flock(other, LOCK_SH | LOCK_NB));
  SHOW(lockf(file, F_LOCK, 0));
  SHOW(posix_fadvise(-1, 0, 0, POSIX_FADV_NORMAL));
}

static void files(void) {
  struct stat status;
  DIR *folder = opendir("docs");
  link("docs/a.txt", "docs/b.txt");
  utimes("docs/b.txt", (struct timeval[]){{10, 1}, {20, 2}});
  stat("docs/a.txt", &status);
  printf("%ld %ld %ld\n", status.st_nlink, status.st_atime, status.st_mtim.tv_nsec);
  rewinddir(folder);
  while (readdir(folder)) puts("an entry");
  FILE *file = freopen(0, "w", fopen("docs/b.txt", "r"));
  unlink("docs/b.txt");
  fstat(fileno(file), &status);
  printf("%ld %ld %d\n", status.st_nlink, status.st_size, status.st_mtime > 20);
  SHOW(setvbuf(file, 0, 7, 0));
  dup2(fileno(file), 2);
  errno = ENOENT;
  perror("name");
  SHOW(lseek(2, 0, SEEK_END));
}

static void settings(void) {
  char name[] = "/first";
  char *folder = bindtextdomain("tool", name), *domain = textdomain(name + 1);
  name[1] = 'w';
  printf("%s %s %s %s\n", folder, domain, bindtextdomain("tool", 0), textdomain(0));
  SHOW(bind_textdomain_codeset("tool", 0));
  SHOW(setlogmask(3));
  SHOW(setlogmask(0));
  setenv("LC_ALL", "missing", 1);
  SHOW(setlocale(LC_ALL, ""));
  SHOW(nanosleep(&(struct timespec){.tv_nsec = -1}, 0));

  struct rlimit limit = {3, 64};
  SHOW(setrlimit(RLIMIT_NOFILE, &limit));
  SHOW(getrlimit(RLIMIT_NOFILE, &limit) ? -1 : limit.rlim_max);
  SHOW(sysconf(_SC_OPEN_MAX));
  SHOW(dup(0));
}

static void handle(int number) {
  sigset_t blocked;
  sigprocmask(SIG_BLOCK, 0, &blocked);
  printf("%d: %d %d\n", number, sigismember(&blocked, number), sigismember(&blocked, SIGTERM));
  if (number == SIGABRT) exit(3);
}

static void signals(void) {
  struct sigaction action = {.sa_handler = handle, .sa_flags = SA_RESETHAND};
  sigaddset(&action.sa_mask, SIGTERM);
  sigaction(SIGUSR1, &action, 0);
  raise(SIGUSR1);
  SHOW(signal(SIGUSR1, handle) == SIG_DFL);
  siginterrupt(SIGUSR1, 1);
  SHOW(sigaction(SIGUSR1, 0, &action) ? -1 : action.sa_flags & SA_RESTART);
  SHOW(sigset(SIGUSR1, SIG_HOLD) == handle);
  SHOW(raise(SIGUSR1));
  SHOW(sigset(SIGUSR1, handle) == SIG_HOLD);
  SHOW(pthread_sigmask(77, &action.sa_mask, 0));

  stack_t stack = {.ss_sp = malloc(1 << 16), .ss_size = 1 << 16}, earlier;
  SHOW(sigaltstack(&stack, &earlier) ? -1 : earlier.ss_flags);
  SHOW(sigaltstack(0, &earlier) ? -1 : earlier.ss_size);
  sysv_signal(SIGABRT, handle);
  abort();
}

int main(void) {
  descriptors();
  files();
  settings();
  signals();
}
