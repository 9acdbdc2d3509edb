// SPDX-License-Identifier: Apache-2.0
// A counter limits the moves of a pointer.
int __VERIFIER_nondet_int(void);
static int words[500];

int main(void) {
  int count = __VERIFIER_nondet_int();
  if (count < 1 || count > 500) return 1;
  int *at = words;
  for (int i = 0; i < count; i++) *at++ = i;
  return 0;
}
