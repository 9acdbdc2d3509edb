// SPDX-License-Identifier: Apache-2.0
// The terminator does not fit into the copy.

int main(void) {
  const char *from = "four";
  char copy[4], *to = copy;
  while (*from) *to++ = *from++;
  *to = 0;
  return 0;
}
