// SPDX-License-Identifier: Apache-2.0
// A called function changes a global variable.
static unsigned checksum;
static char text[500];
static void add(char c) { checksum ^= (unsigned char)c; }

int main(void) {
  for (int i = 0; i < 500; i++) add(text[i]);
  return 0;
}
