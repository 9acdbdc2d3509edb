// SPDX-License-Identifier: Apache-2.0
// The loop counts in a bit-field.
#include <assert.h>
static struct {
  unsigned ready : 1, count : 3;
} flags;

int main(void) {
  for (int i = 0; i < 5; i++) flags.count++;
  assert(flags.count != 5);
  return 0;
}
