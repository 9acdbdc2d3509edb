// SPDX-License-Identifier: Apache-2.0
// An index runs over an array.
static int squares[500];

int main(void) {
  for (int i = 0; i < 500; i++) squares[i] = i;
  return 0;
}
