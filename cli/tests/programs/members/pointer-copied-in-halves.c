// expect: UNKNOWN
// run: --64 --preset absint
// output: [assertion]
// Two members that are only copied may be the halves of a pointer.
#include <assert.h>
#include <stdio.h>
int written, other;
struct words { int low, high, rest[2], last; };
union { struct words words; int *pointer; } source, copies[2];
static void copy(struct words *to, const struct words *from) {
  to->low = from->low;
  to->high = from->high;
}
int main(void) {
  source.pointer = &written;
  copies[getchar() & 1].pointer = &other;
  for (int i = 0; i < 2; i++) copy(&copies[i].words, &source.words);
  *copies[getchar() & 1].pointer = 1;
  assert(!written);
}
