// expect: FALSE
// run: --stop-on-fail
#include <fcntl.h>
#include <poll.h>
#include <sys/select.h>
#include <unistd.h>
int main(void) {
  int first = open("a", O_RDONLY), second = open("b", O_WRONLY);
  if (first < 0 || second < 0) return 1;
  close(first);
  close(second);
  int file = open("c", O_RDONLY);
  if (file < 0 || file >= FD_SETSIZE) return 1;
  fd_set set = {0};
  FD_SET(file, &set);
  struct pollfd polled = {file, POLLIN, 0};
  if (select(file + 1, &set, 0, 0, 0) < 1 || poll(&polled, 1, -1) < 1) return 1;
  char head[4];
  ssize_t length = read(file, head, sizeof head);
  if (length >= 0) head[length] = 0;
}
