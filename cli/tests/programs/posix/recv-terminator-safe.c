// expect: TRUE
#include <sys/socket.h>
int main(void) {
  char reply[8];
  ssize_t n = recv(0, reply, sizeof reply - 1, 0);
  if (n < 0) return 1;
  reply[n] = 0;
  return reply[0];
}
