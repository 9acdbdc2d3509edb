// expect: FALSE
// run: --checks default,uninitialized --steplimit 1G
// output: 11 violations
// Each call depends on a member that nothing has set.
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/select.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
int choice(void);
int main(void) {
  struct sigaction action;
  action.sa_handler = SIG_IGN;
  action.sa_flags = 0;
  struct sockaddr_in peer;
  peer.sin_family = AF_INET;
  peer.sin_port = 7;
  struct itimerval timer;
  timer.it_value.tv_sec = timer.it_value.tv_usec = 0;
  struct tm date;
  date.tm_sec = date.tm_min = date.tm_hour = date.tm_mday = date.tm_mon = date.tm_year = 1;
  struct linger linger;
  linger.l_onoff = 1;
  struct pollfd files[2];
  files[0].fd = files[0].events = 0;
  struct { int kind, length; } header;
  header.kind = 1;
  sigset_t signals;
  fd_set readable;
  pthread_mutex_t lock;
  char text[16];
  switch (choice()) {
  case 0: return sigaction(SIGINT, &action, 0);
  case 1: return connect(0, (struct sockaddr *)&peer, sizeof peer);
  case 2: return setitimer(ITIMER_REAL, &timer, 0);
  case 3: return mktime(&date) < 0;
  case 4: return setsockopt(0, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
  case 5: return poll(files, 2, 0);
  case 6: return write(1, &header, sizeof header) < 0;
  case 7: return sigaddset(&signals, SIGINT);
  case 8: return select(1, &readable, 0, 0, 0);
  case 9: return pthread_mutex_lock(&lock);
  case 10: date.tm_zone = 0; return !strftime(text, sizeof text, "%a", &date);
  }
}
