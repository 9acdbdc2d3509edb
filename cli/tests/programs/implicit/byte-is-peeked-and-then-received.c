// expect: UNKNOWN
// run: --confirm --steplimit 300M
// output: MSG_PEEK
// The byte that is received is the one that was shown.
#include <sys/socket.h>

int main(void) {
  unsigned char kind;
  int sizes[4] = {0};
  if (recv(0, &kind, 1, MSG_PEEK) != 1 || kind > 3) return 0;
  if (recv(0, &kind, 1, 0) != 1) return 0;
  return sizes[kind];
}
