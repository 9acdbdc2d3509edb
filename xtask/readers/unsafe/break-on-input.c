// SPDX-License-Identifier: Apache-2.0
// The input decides when the loop is left.
#include <assert.h>
int __VERIFIER_nondet_int(void);

int main(void) {
  unsigned tries;
  for (tries = 0; tries < 5; tries++)
    if (__VERIFIER_nondet_int()) break;
  assert(tries != 3);
  return 0;
}
