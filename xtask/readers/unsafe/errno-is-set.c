// SPDX-License-Identifier: Apache-2.0
// An early iteration sets `errno`.
#include <assert.h>
#include <errno.h>

int main(void) {
  errno = 0;
  for (int i = 0; i < 4; i++)
    if (i == 1) errno = EDOM;
  assert(errno == 0);
  return 0;
}
