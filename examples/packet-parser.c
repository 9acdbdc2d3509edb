// Parses length-prefixed records in a packet of any length without undefined behaviour.
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

size_t nondet_size_t(void);
uint8_t nondet_uchar(void);

enum { HEADER = 3, NAME = 1 };

struct summary {
  char name[16];
  uint32_t checksum;
};

// A record is a type byte, a big-endian length of two bytes, and the payload.
static int parse(const uint8_t *next, size_t left, struct summary *summary) {
  while (left >= HEADER) {
    size_t length = next[1] << 8 | next[2];
    if (length > left - HEADER) return -1;
    const uint8_t *payload = next + HEADER;
    if (next[0] == NAME && length < sizeof summary->name) {
      memcpy(summary->name, payload, length);
      summary->name[length] = 0;
    }
    for (size_t i = 0; i < length; i++) summary->checksum += payload[i];
    next += HEADER + length;
    left -= HEADER + length;
  }
  return left == 0 ? 0 : -1;
}

int main(void) {
  size_t size = nondet_size_t();
  uint8_t *packet = malloc(size);
  if (!packet) return 1;
  for (size_t i = 0; i < size; i++) packet[i] = nondet_uchar();

  struct summary summary = {0};
  int status = parse(packet, size, &summary);
  free(packet);
  return status;
}
