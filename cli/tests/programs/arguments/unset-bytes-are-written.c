// expect: UNKNOWN
// run: --checks default,uninitialized --steplimit 100M
// output: [uninitialized-read]
// Bytes without a type may be padding, so this is no certain violation.
#include <unistd.h>
int main(void) {
  char packet[4];
  packet[0] = 1;
  write(1, packet, sizeof packet);
}
