// expect: FALSE
// output: error[stack-overflow]
#include <stdio.h>

static unsigned char depth;

static void group(void) {
  depth++;
  if (getchar() == '(') group();
  depth--;
}

int main(void) { group(); }
