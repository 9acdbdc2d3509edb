// expect: TRUE
// output: follows the types of its arguments
#include <assert.h>
#include <stdlib.h>
unsigned long checksum(const unsigned char *bytes, unsigned count);
unsigned long hash(const void *bytes, unsigned count);
void fill(unsigned char *bytes, unsigned count);
struct reader { void (*report)(struct reader *); unsigned char tag[4]; int errors; };
static void count_error(struct reader *self) { self->errors = 1; }
int main(void) {
  struct reader *in = calloc(1, sizeof *in);
  if (!in) return 1;
  in->report = count_error;
  fill(in->tag, 4);
  const unsigned char *tag = in->tag;
  checksum(tag, 4);
  hash(in->tag, 4);
  assert(in->errors == 0);
  in->report(in);
  free(in);
}
