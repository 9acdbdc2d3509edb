// expect: TRUE
// run: --checks cleanup --function harness
#include <stdlib.h>
void *last;
static void release(void) { free(last); }
void harness(void) {
  last = malloc(8);
  if (atexit(release) != 0) release();
}
