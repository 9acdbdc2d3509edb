// expect: UNKNOWN
// run: --steplimit 100M
// output: the loop uses the address of a new object as a number
// The bytes of an address differ from one iteration to the next.
#include <cpa.h>

struct box { union { char *cell; unsigned char bytes[sizeof(char *)]; }; unsigned long long sum; };
cpa_type_invariant(struct box, b, b->sum != 1ULL << 60)

static void renew(struct box *b) { b->cell = malloc(1); }
static void add(struct box *b) { b->sum += b->bytes[2]; }

int main(void) {
  struct box box = {0};
  while (cpa_nondet_bool())
    if (cpa_nondet_bool()) renew(&box); else add(&box);
}
