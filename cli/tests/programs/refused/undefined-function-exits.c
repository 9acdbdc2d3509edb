// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [null-dereference] `*current`
// The handler fails if `work` calls `exit`.
#include <stdlib.h>
void work(void);
static int value, *current;
static void finish(void) { *current = 0; }
int main(void) {
  atexit(finish);
  work();
  current = &value;
}
