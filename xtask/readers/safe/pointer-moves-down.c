// SPDX-License-Identifier: Apache-2.0
// A pointer runs down to a limit.
int __VERIFIER_nondet_int(void);
static char text[500];

int main(void) {
  int count = __VERIFIER_nondet_int();
  if (count < 1 || count > 500) return 1;
  char *start = text, *at = text + count;
  while (at > start) *--at = 0;
  return 0;
}
