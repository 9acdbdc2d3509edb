// expect: UNKNOWN
// run: --steplimit 1G
// output: must `words` of `mix` have size_in_bytes elements
// output: must `text` of `has_colon` have a terminator beyond its length?
// output: must `date` of `century` have 2 bytes
#include <string.h>
unsigned mix(const unsigned *words, size_t size_in_bytes) {
  unsigned result = 0;
  for (size_t i = 0; i < size_in_bytes; i++) result ^= words[i];
  return result;
}
int has_colon(const char *text, size_t len) { return len && strchr(text, ':'); }
int century(const char *date) { return date[0] + date[1]; }
