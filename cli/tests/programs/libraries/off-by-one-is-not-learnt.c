// expect: UNKNOWN
// output: must `line` of `rule` have size + 1 bytes
#include <stddef.h>
void rule(char *line, size_t size) {
  for (size_t i = 0; i <= size; i++) line[i] = '-';
}
