// expect: UNKNOWN
// run: --verbose
// output: blocked [use-after-free] `*block`
// output: blocked [out-of-bounds-read] `*pointer`
#include <stdlib.h>
void spawn(void (*)(void *), void *);
static void release(void *argument) { free(argument); }
static void redirect(void *argument) { *(char **)argument = ""; }
int main(void) {
  int *block = calloc(1, sizeof *block), own = 0, *pointer;
  if (!block) return 0;
  spawn(release, block);
  spawn(redirect, &pointer);
  pointer = &own;
  int sum = *pointer;
  return sum | *block;
}
