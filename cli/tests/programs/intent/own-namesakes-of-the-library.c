// expect: TRUE
// run: --64
// <error.h> declares a second name for `error` that does not return, and the library's `index` returns a pointer into
// its argument. Neither holds for the program's own functions.
#include <error.h>
#include <stdlib.h>
struct table { char key[4], cells[16]; } table;
void error(int status, int number, const char *format, ...) {
  if (status) exit(status);
}
char *index(const char *key, int position) { return table.cells + position; }
int main(void) {
  error(0, 0, "a note");
  return *index(table.key, 10);
}
