// expect: UNKNOWN
// run: --checks default,uninitialized --preset absint -DHEADER=first
// run: --checks default,uninitialized --preset absint -DHEADER=packet.headers
// output: unknown [uninitialized
#include <unistd.h>

typedef struct { char type; short length; } header;

int main(void) {
  struct { header headers[1]; char data[4]; } packet;
  header *first = packet.headers;
  // Only the byte is unset that would be padding in a second header.
  first->type = first->length = packet.data[0] = packet.data[2] = packet.data[3] = 1;
  return write(1, HEADER, sizeof(header) + 4) < 0;
}
