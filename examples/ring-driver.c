#include <cpa.h>
#include "ring.h"

int main(void) {
  char cells[64];
  struct ring ring = {cells, sizeof cells, 0, 0};
  while (cpa_nondet_bool()) {
    if (cpa_nondet_bool()) ring_put(&ring, cpa_nondet_char());
    else ring_drop(&ring);
  }
  return 0;
}
