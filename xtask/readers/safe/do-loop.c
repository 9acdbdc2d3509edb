// SPDX-License-Identifier: Apache-2.0
// The condition is tested after the body.
static short levels[500];

int main(void) {
  int left = 500;
  do {
    left--;
    levels[left] = 1;
  } while (left > 0);
  return 0;
}
