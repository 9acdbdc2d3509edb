// SPDX-License-Identifier: Apache-2.0
// One pointer follows another.
static int source[50], target[50];

int main(void) {
  int *from = source, *to = target, *end = source + 50;
  while (from != end) *to++ = *from++;
  return 0;
}
