// expect: TRUE
// run: --stats
// output: Stage induction over calls
// The handle points behind its header, and moves to new objects.
#include <cpa.h>

typedef unsigned char *text;

static text create(unsigned char order) {
  unsigned char *header = malloc(1 + (1 << order));
  cpa_assume(header);
  *header = order;
  return header + 1;
}

static void fill(text t) { for (int i = 0; i < 1 << t[-1]; i++) t[i] = i; }

cpa_type_invariant(text, t, t[-1] < 8 && cpa_is_allocated(t - 1, 1 + (1 << t[-1])))

int main(void) {
  text t = create(0);
  while (cpa_nondet_bool())
    if (cpa_nondet_bool()) fill(t);
    else { free(t - 1); t = create(cpa_nondet_uchar() % 8); }
  free(t - 1);
}
