// expect: TRUE
#include <stdio.h>

static int depth;

static void group(void) {
  if (depth >= 100) return;
  depth++;
  while (getchar() == '(') group();
  depth--;
}

int main(void) { group(); }
