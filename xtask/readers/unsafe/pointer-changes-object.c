// SPDX-License-Identifier: Apache-2.0
// A pointer alternates between two variables.
#include <assert.h>

int main(void) {
  int front = 0, back = 0, *active = &front;
  for (int i = 0; i < 3; i++) {
    *active = 1;
    active = active == &front ? &back : &front;
  }
  assert(back == 0);
  return 0;
}
