// SPDX-License-Identifier: Apache-2.0
// Each iteration writes by a call of `memset`.
#include <assert.h>
#include <string.h>

int main(void) {
  char pairs[6] = {0};
  for (int i = 0; i < 3; i++) memset(pairs + 2 * i, 1, 2);
  assert(pairs[1] == 0);
  return 0;
}
