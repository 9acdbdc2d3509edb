// SPDX-License-Identifier: Apache-2.0
// Only a `break` ends the loop.
static char text[500];

int main(void) {
  int i = 0;
  for (;;) {
    if (i >= 500) break;
    text[i++] = 1;
  }
  return 0;
}
