// SPDX-License-Identifier: Apache-2.0
// A `continue` leads to the condition of a `do` loop.
#include <assert.h>

int main(void) {
  unsigned n = 0, odd = 0;
  do {
    if (n % 2 == 0) continue;
    odd++;
  } while (++n < 6);
  assert(odd != 3);
  return 0;
}
