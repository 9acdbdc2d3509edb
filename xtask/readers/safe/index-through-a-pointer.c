// SPDX-License-Identifier: Apache-2.0
// An index is applied to a pointer into an array.
int __VERIFIER_nondet_int(void);
static int words[600];

int main(void) {
  int count = __VERIFIER_nondet_int();
  if (count < 1 || count > 500) return 1;
  int *tail = words + 100;
  for (int i = 0; i < count; i++) tail[i] = 0;
  return 0;
}
