// expect: UNKNOWN
// run: --steplimit 600M
// output: the linker may place anywhere
#include <assert.h>
struct entry { long key, value; };
extern struct entry first, last;
int main(void) {
  int count = 0;
  for (struct entry *entry = &first; entry != &last; entry++) count += entry->key & 1;
  assert(count < 5);
}
