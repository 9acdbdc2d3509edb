// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
#include <sys/socket.h>
void reach_error(void);
int main(void) {
  int error;
  socklen_t length = sizeof(int);
  if (getsockopt(0, SOL_SOCKET, SO_ERROR, &error, &length) || length != sizeof error) return 0;
  if (error == 111) reach_error();
}
