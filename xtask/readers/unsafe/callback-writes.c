// SPDX-License-Identifier: Apache-2.0
// A call through a pointer writes the elements.
#include <assert.h>
static void set(int *cell) { *cell = 9; }
static void each(int *cells, void (*visit)(int *)) {
  for (int i = 0; i < 4; i++) visit(&cells[i]);
}

int main(void) {
  int cells[4] = {0};
  each(cells, set);
  assert(cells[1] == 0);
  return 0;
}
