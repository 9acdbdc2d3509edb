// expect: UNKNOWN
// run: --steplimit 1G
// output: may `tag` return something else than a terminated string?
// output: may `new_name` return something else than a terminated string?
// output: may `key` return a pointer that must not be read
#include <stdlib.h>
static const char letters[2] = {'a', 'b'};
static const unsigned char bytes[4];
const char *tag(void) { return letters; }
int new_name(char **name) {
  char *copy = malloc(1);
  if (!copy) return -1;
  *copy = 'a';
  *name = copy;
  return 0;
}
const unsigned char *key(size_t *size) { *size = 5; return bytes; }
