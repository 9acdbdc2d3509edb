// SPDX-License-Identifier: Apache-2.0
// The fifth piece does not fit.
#include <string.h>

int main(void) {
  char joined[10] = "";
  for (int i = 0; i < 5; i++) strcat(joined, "ab");
  return 0;
}
