// expect: FALSE
// output: use-after-scope
// Exit handlers run after `main` has returned.
#include <stdlib.h>
static char *name;
static void clear(void) { name[0] = 0; }
int main(void) {
  name = alloca(8);
  atexit(clear);
}
