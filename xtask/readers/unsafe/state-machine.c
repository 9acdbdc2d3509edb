// SPDX-License-Identifier: Apache-2.0
// Three inputs in the right order open the lock.
#include <assert.h>
int __VERIFIER_nondet_int(void);

int main(void) {
  int state = 0;
  for (int i = 0; i < 4; i++) {
    int key = __VERIFIER_nondet_int();
    switch (state) {
    case 0: state = key == 4; break;
    case 1: state = key == 2 ? 2 : 0; break;
    case 2: state = key == 9 ? 3 : 0; break;
    }
  }
  assert(state != 3);
  return 0;
}
