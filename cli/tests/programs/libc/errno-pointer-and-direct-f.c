// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
#include <errno.h>
#include <stdlib.h>
extern void reach_error(void);
int main(void) {
  long (*parse)(const char *, char **, int) = strtol;
  strtol("1", 0, 10);
  errno = 0;
  parse("99999999999999999999", 0, 10);
  if (errno == ERANGE) reach_error();
}
