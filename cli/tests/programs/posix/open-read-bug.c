// expect: FALSE
#include <fcntl.h>
#include <unistd.h>
int main(void) {
  char head[4];
  int fd = open("input", O_RDONLY);
  if (fd < 0) return 1;
  ssize_t n = read(fd, head, sizeof head);
  if (n >= 0) head[n] = 0;
  return close(fd);
}
