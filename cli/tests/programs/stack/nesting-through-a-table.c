// expect: FALSE
// output: error[stack-overflow]
#include <stddef.h>

struct reader { const unsigned char *data; size_t left; };
static unsigned item(struct reader *reader);
static unsigned atom(struct reader *reader) { return reader->left > 0; }
static unsigned list(struct reader *reader) { return item(reader) ^ 1; }
static unsigned (*const readers[2])(struct reader *) = {atom, list};

static unsigned item(struct reader *reader) {
  if (!reader->left) return 0;
  reader->left--;
  return readers[*reader->data++ == '['](reader) ^ 2;
}

int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size) {
  struct reader reader = {data, size};
  item(&reader);
  return 0;
}
