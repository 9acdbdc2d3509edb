// The array is a target, and the member beside it is none. So the function's frame suffices.
// expect: TRUE
// run: --enforce-contract clear --apply-loop-contracts --checks default
#include <cpa.h>
struct buffer { char data[40]; unsigned length, count; };
static void count(struct buffer *b) { b->count++; }
void clear(struct buffer *b)
  cpa_requires(cpa_is_fresh(b, sizeof *b) && b->length <= 40 && b->count == 0)
  cpa_assigns(b->data, b->count)
  cpa_ensures(b->count == b->length)
{
  for (unsigned i = 0; i < b->length; i++) cpa_invariant(i <= b->length && b->count == i) {
    b->data[i] = 0;
    count(b);
  }
}
