// SPDX-License-Identifier: Apache-2.0
// The final counter is no valid index.

int main(void) {
  char name[6] = {0};
  unsigned length = 0;
  while (length < 6) length += 2;
  name[length] = 1;
  return 0;
}
