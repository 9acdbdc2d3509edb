// Counts the words of a text with nested parentheses. With -DMENDED, their depth is limited.
#include <stdio.h>

static unsigned group(unsigned depth) {
  unsigned words = 0;
#ifdef MENDED
  if (depth > 100) return 0;
#endif
  for (int c; (c = getchar()) != EOF && c != ')';) words += c == '(' ? group(depth + 1) : c == ' ';
  return words;
}

int main(void) { printf("%u\n", group(0)); }
