// expect: UNKNOWN
// run: --checks default,uninitialized --preset absint
// run: --checks default,uninitialized --preset absint -DUNION
// output: unknown [uninitialized
#include <stdlib.h>
#include <unistd.h>

int main(void) {
#ifdef UNION
  union { char type, bytes[8]; } packet;
  packet.type = 1;
  return write(1, &packet, sizeof packet) < 0;
#else
  // Only the bytes are unset that would be padding in a second header.
  struct { char type; short length; char data[]; } *packet = malloc(8);
  if (!packet) return 1;
  packet->type = packet->length = packet->data[0] = packet->data[2] = packet->data[3] = 1;
  return write(1, packet, 8) < 0;
#endif
}
