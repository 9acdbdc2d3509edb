// expect: UNKNOWN
// run: --steplimit 1G
// output: the memory around 'first'
#include <assert.h>
struct entry { long key, value; };
extern struct entry first;
int main(void) {
  int count = 0;
  for (struct entry *entry = &first; entry->key && count < 9; entry++) count++;
  assert(count < 2);
}
