// SPDX-License-Identifier: Apache-2.0
// The loop ends only after its counter has wrapped around.
#include <assert.h>

int main(void) {
  unsigned char tick = 253;
  unsigned rounds = 0;
  while (tick != 2) {
    tick++;
    rounds++;
  }
  assert(rounds != 5);
  return 0;
}
