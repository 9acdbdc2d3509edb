// SPDX-License-Identifier: Apache-2.0
// The level first rises and then falls.
#include <assert.h>

int main(void) {
  unsigned level = 0;
  for (unsigned time = 0; time < 6; time++) {
    if (time < 4) level += 3;
    else level -= 1;
  }
  assert(level != 10);
  return 0;
}
