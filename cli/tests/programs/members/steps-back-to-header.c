// expect: TRUE
// run: --64
// These pointers leave their members on purpose.
#include <stddef.h>
#include <string.h>
struct packet { char magic[4]; char body[8]; int sum; } packet;
static int last_byte(const void *start, size_t size) { return ((const char *)start)[size - 1]; }
int main(void) {
  char *stepped = packet.body, *body = packet.body;
  stepped -= offsetof(struct packet, body);
  memset(stepped, 0, sizeof packet);
  char *header = body - (int)sizeof packet.magic;
  return header[0] + last_byte(packet.magic, sizeof packet);
}
