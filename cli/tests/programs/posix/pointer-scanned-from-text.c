// expect: UNKNOWN
// run: --preset absint --no-test-cases --verbose
// output: unknown [assertion]
// no-output: proved [assertion]
#include <assert.h>
#include <stdio.h>
int main(void) {
  char text[32];
  long target = 0;
  void *pointer = NULL;
  sprintf(text, "%p", (void *)&target);
  sscanf(text, "%p", &pointer);
  if (pointer) *(long *)pointer = 1;
  assert(target == 0);
}
