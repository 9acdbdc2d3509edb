// SPDX-License-Identifier: Apache-2.0
// The source and the target of a copy overlap.
#include <assert.h>
static void copy(int *to, const int *from, int count) {
  for (int i = 0; i < count; i++) to[i] = from[i];
}

int main(void) {
  int values[5] = {8};
  copy(values + 1, values, 4);
  assert(values[4] != 8);
  return 0;
}
