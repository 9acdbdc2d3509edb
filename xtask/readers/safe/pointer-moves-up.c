// SPDX-License-Identifier: Apache-2.0
// A pointer runs up to a limit.
int __VERIFIER_nondet_int(void);
static char text[500];

int main(void) {
  int count = __VERIFIER_nondet_int();
  if (count < 1 || count > 500) return 1;
  char *at = text, *limit = text + count;
  while (at < limit) *at++ = 0;
  return 0;
}
