// SPDX-License-Identifier: Apache-2.0
// The loop fills a block on the heap.
#include <assert.h>
#include <stdlib.h>

int main(void) {
  int *block = calloc(5, sizeof *block);
  if (!block) return 1;
  for (int i = 0; i < 5; i++) block[i] = i + 1;
  assert(block[3] != 4);
  free(block);
  return 0;
}
