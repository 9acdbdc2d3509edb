// SPDX-License-Identifier: Apache-2.0
// The condition calls a function, which calls another.
extern char text[500];
static int is_digit(char c) { return c >= '0' && c <= '9'; }
static int is_numeric(char c) { return is_digit(c) || c == '.'; }

int main(void) {
  int length = 0;
  while (length < 500 && is_numeric(text[length])) length++;
  return 0;
}
