// expect: TRUE
// run: --64
// A length or a stride that is made from the structure means the structure.
#include <stddef.h>
#include <string.h>
#define OFFSET(type, member) ((size_t) & ((type *)0)->member)
struct link { int socket; char input[16], output[16]; int pending; } link, other;
struct header { unsigned char magic[4]; unsigned length, sum; } header;
struct vertex { short position[2]; int colour; } mesh[4];
union word { char bytes[4]; long value; } word;

static unsigned sum(const unsigned char *bytes, size_t size) {
  unsigned total = 0;
  while (size--) total += *bytes++;
  return total;
}
static unsigned sum_of_header(const unsigned char *bytes) {
  unsigned total = 0;
  for (size_t i = 0; i < offsetof(struct header, sum); i++) total += bytes[i];
  return total;
}
static short x_of(const short *first, int index, size_t stride) { return first[index * stride]; }

int main(void) {
  size_t rest = sizeof link - offsetof(struct link, input);
  memset(link.input, 0, rest);
  memcpy(&link.input, &other.input, sizeof link.input + sizeof link.output);
  memset(link.input, 0, (char *)&link.pending - link.input);
  memset(link.input, 0, OFFSET(struct link, pending) - OFFSET(struct link, input));
  memset(word.bytes, 0, sizeof word);
  const char *next = (const char *)mesh[0].position;
  next += sizeof(struct vertex);
  return sum(header.magic, sizeof header) + sum_of_header(header.magic) + *next
         + x_of(mesh[0].position, 3, sizeof mesh[0] / sizeof(short));
}
