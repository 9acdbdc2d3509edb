// SPDX-License-Identifier: Apache-2.0
// The loop writes one member of each element.
#include <assert.h>
static struct {
  char tag;
  short weight;
} parts[4];

int main(void) {
  for (int i = 0; i < 4; i++) parts[i].weight = 5;
  assert(parts[1].weight == 0);
  return 0;
}
