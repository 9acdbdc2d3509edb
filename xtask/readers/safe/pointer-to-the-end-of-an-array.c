// SPDX-License-Identifier: Apache-2.0
// The limit of a pointer is computed from an array.
static int words[500];

int main(void) {
  for (int *at = words; at < words + 500; at++) *at = 1;
  return 0;
}
