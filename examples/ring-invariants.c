#include <cpa.h>
#include "ring.h"

cpa_type_invariant(struct ring, r,
  r->in < 2 * r->size && r->out < 2 * r->size &&
  ring_level(r) <= r->size)
