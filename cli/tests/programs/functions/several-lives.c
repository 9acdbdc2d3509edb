// expect: TRUE
// run: --stats
// output: Stage induction over calls
// output: several-lives.c:26:5
// no-output: several-lives.c:23:3
// The invariant holds neither between two lives, nor in a loop of the library.
#include <cpa.h>

typedef struct { unsigned a, b, sum; } pair;
cpa_type_invariant(pair, p, p->sum == (p->a ^ p->b))

static pair *create(void) { return calloc(1, sizeof(pair)); }
static void set_a(pair *p, unsigned a) { p->sum ^= p->a ^ a; p->a = a; }
static void flip(pair *p) { p->sum = ~p->sum; }
static void set_b(pair *p, unsigned b) {
  for (int i = 0; i < 2; i++) flip(p);
  p->sum ^= p->b ^ b;
  p->b = b;
}

static void use_pairs(void) {
  pair *p = 0;
  while (cpa_nondet_bool()) {
    p = create();
    if (!p) return;
    while (cpa_nondet_bool())
      if (cpa_nondet_bool()) set_a(p, cpa_nondet_uint()); else set_b(p, cpa_nondet_uint());
    free(p);
  }
}

int main(void) { use_pairs(); }
