// SPDX-License-Identifier: Apache-2.0
// Variables of several types change in an early iteration.
#include <assert.h>

int main(void) {
  _Bool seen = 0;
  short low = 0;
  long long wide = 0;
  for (int i = 0; i < 4; i++)
    if (i == 1) {
      seen = 1;
      low = -300;
      wide = 1LL << 40;
    }
  assert(!(seen && low == -300 && wide == 1LL << 40));
  return 0;
}
