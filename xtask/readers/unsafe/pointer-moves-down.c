// SPDX-License-Identifier: Apache-2.0
// An early iteration writes through a descending pointer.
#include <assert.h>

int main(void) {
  char text[6] = {0};
  char *at = text + 6;
  while (at > text) *--at = '-';
  assert(text[3] == 0);
  return 0;
}
