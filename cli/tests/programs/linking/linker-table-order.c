// expect: UNKNOWN
// output: the position of
#include <assert.h>
struct entry { long key, value; };
extern struct entry first, last;
static long length(struct entry *begin, struct entry *end) { return end - begin; }
int main(void) { assert(length(&first, &last) != 3); }
