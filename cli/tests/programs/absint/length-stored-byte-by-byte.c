// expect: FALSE
// run: --stop-on-fail
// Stores to the bytes of a size end its relation with the buffer.
#include <stdio.h>
#include <stdlib.h>

struct packet {
  char *data;
  union { unsigned short size; unsigned char size_bytes[2]; };
};
int main(void) {
  struct packet packet = {0};
  unsigned char room = getchar(), low = getchar(), high = getchar();
  if (room) {
    char *data = malloc(room);
    if (!data) return 1;
    packet.data = data;
    packet.size = room;
  }
  packet.size_bytes[0] = low;
  packet.size_bytes[1] = high;
  if (packet.size) packet.data[packet.size - 1] = 0;
  return 0;
}
