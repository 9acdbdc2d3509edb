// expect: TRUE
// run: --checks default,uninitialized
// No call depends on padding, on fillers, or on what it only writes.
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>
int choice(void);
static void ignore_signal(void) {
  struct sigaction action;
  action.sa_handler = SIG_IGN;
  action.sa_flags = 0;
  sigemptyset(&action.sa_mask);
  sigaction(SIGPIPE, &action, 0);
}
static void connect_twice(void) {
  struct sockaddr_in peer;
  peer.sin_family = AF_INET;
  peer.sin_port = 7;
  peer.sin_addr.s_addr = 0;
  connect(0, (struct sockaddr *)&peer, sizeof peer);
  struct sockaddr_un local;
  local.sun_family = AF_UNIX;
  strcpy(local.sun_path, "socket");
  connect(1, (struct sockaddr *)&local, sizeof local);
}
static void use_terminal(void) {
  struct termios settings;
  if (tcgetattr(0, &settings)) return;
  cfmakeraw(&settings);
  cfsetispeed(&settings, B9600);
  tcsetattr(0, TCSANOW, &settings);
}
static void copy_input(void) {
  struct pollfd input;
  input.fd = 0;
  input.events = POLLIN;
  poll(&input, 1, 0);
  char buffer[512];
  ssize_t length = read(0, buffer, sizeof buffer);
  if (length > 0) write(1, buffer, length);
}
static void save_record(void) {
  struct flock lock;
  lock.l_type = F_WRLCK;
  lock.l_whence = lock.l_start = lock.l_len = 0;
  fcntl(1, F_SETLK, &lock);
  struct { char kind; long value; } record;
  record.kind = record.value = 1;
  fwrite(&record, sizeof record, 1, stdout);
}
static void print_hour(void) {
  struct tm time;
  time.tm_hour = 9;
  time.tm_zone = 0;
  char text[8];
  strftime(text, sizeof text, "%%d %-H", &time);
}
static void finish_sleep(void) {
  struct timespec rest = {1, 0};
  while (nanosleep(&rest, &rest)) {}
}
int main(void) {
  switch (choice()) {
  case 0: ignore_signal(); break;
  case 1: connect_twice(); break;
  case 2: use_terminal(); break;
  case 3: copy_input(); break;
  case 4: save_record(); break;
  case 5: print_hour(); break;
  case 6: finish_sleep(); break;
  }
}
