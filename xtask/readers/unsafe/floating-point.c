// SPDX-License-Identifier: Apache-2.0
// A variable of type `double` is halved.
#include <assert.h>

int main(void) {
  double step = 16;
  for (int i = 0; i < 4; i++) step /= 2;
  assert(step > 1);
  return 0;
}
