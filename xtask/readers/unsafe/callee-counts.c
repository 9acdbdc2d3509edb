// SPDX-License-Identifier: Apache-2.0
// A called function changes a global variable.
#include <assert.h>
static unsigned events;
static void record(void) { events += 2; }

int main(void) {
  for (int i = 0; i < 4; i++) record();
  assert(events != 8);
  return 0;
}
