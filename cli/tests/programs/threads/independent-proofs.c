// expect: UNKNOWN
// run: --verbose
// output: which has no body and may call
// output: proved [out-of-bounds-write] `table[i]`
// output: proved [out-of-bounds-read] `table[own]`
// output: proved [out-of-bounds-read] `table[indices[1]]`
// output: proved [out-of-bounds-read] `table[copy]`
// output: proved [out-of-bounds-write] `table[k]`
// no-output: proved [out-of-bounds-read] `table[shared]`
// no-output: proved [out-of-bounds-read] `table[given[0]]`
// no-output: proved [out-of-bounds-read] `table[of_main]`
// no-output: proved [out-of-bounds-read] `table[index]`
// no-output: proved [use-after-free] `*fresh`
// no-output: unreachable [
#include <stdlib.h>
void spawn(void *(*)(void *), void *);
static unsigned table[4], own = 1, shared, of_main, *block;
static unsigned get(unsigned index) { return table[index]; }
static void *work(void *argument) {
  for (int k = 0; k < 4; k++) table[k] = 0;
  shared = *(unsigned *)argument = 4;
  free(block);
  of_main = 0;
  return (void *)(size_t)(table[of_main] + get(4));
}
int main(void) {
  unsigned indices[2] = {0, 3}, given[1], sum = get(0);
  spawn(work, given);
  of_main = 4;
  for (int i = 0; i < 4; i++) table[i] = 1;
  sum += table[own];
  sum += table[indices[1]];
  unsigned copy = shared;
  if (copy < 4) sum += table[copy];
  if (shared < 4) sum += table[shared];
  given[0] = 0;
  sum += table[given[0]];
  unsigned *fresh = block = calloc(1, sizeof *block);
  if (fresh) sum += *fresh;
  return sum;
}
