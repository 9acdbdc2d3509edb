// expect: UNKNOWN
// output: does `line_length` restrict what `read_line` may read, write or return?
#include <string.h>
size_t line_length(int (*read_line)(char *buffer, size_t size)) {
  char line[16] = {0};
  return read_line(line, sizeof line) < 0 ? 0 : strlen(line);
}
