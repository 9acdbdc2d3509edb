// expect: TRUE
// run: --checks default,uninitialized
// An address of AF_INET fills only the start of the storage, and no more is read.
#include <sys/socket.h>
int main(void) {
  struct sockaddr_storage own;
  socklen_t size = sizeof own;
  int file = socket(AF_INET, SOCK_DGRAM, 0);
  if (file < 0 || getsockname(file, (struct sockaddr *)&own, &size)) return 1;
  return connect(file, (struct sockaddr *)&own, sizeof own);
}
