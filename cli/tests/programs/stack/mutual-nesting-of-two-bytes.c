// expect: FALSE
// output: error[stack-overflow]
// output: %.0s' $(seq
#include <stdio.h>

static int value(void);

static int object(void) {
  if (getchar() != ':') return 0;
  return value() && getchar() == '}';
}

static int value(void) {
  int c = getchar();
  if (c == '{') return object() != 0;
  return c == '0';
}

int main(void) { return value(); }
