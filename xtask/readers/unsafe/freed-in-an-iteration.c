// SPDX-License-Identifier: Apache-2.0
// One iteration frees what the next one reads.
#include <stdlib.h>

int main(void) {
  int *value = calloc(1, sizeof *value), last = 0;
  if (!value) return 1;
  for (int i = 0; i < 4; i++) {
    last = *value;
    if (i == 2) free(value);
  }
  return 0;
}
