// SPDX-License-Identifier: Apache-2.0
// A `return` leaves the loop.
#include <assert.h>
static int find(const int *keys, int key) {
  for (int i = 0; i < 4; i++)
    if (keys[i] == key) return i;
  return -1;
}

int main(void) {
  int keys[4] = {7, 5, 3, 1};
  assert(find(keys, 3) != 2);
  return 0;
}
