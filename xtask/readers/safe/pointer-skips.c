// SPDX-License-Identifier: Apache-2.0
// A pointer moves by one or by two elements.
extern char text[500];

int main(void) {
  char *at = text, *end = text + 500;
  while (at < end)
    if (*at++ == '\\' && at < end) at++;
  return 0;
}
