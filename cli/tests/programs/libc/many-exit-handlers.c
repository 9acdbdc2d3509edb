// expect: FALSE
// output: division by zero
// The first of 41 handlers runs last.
#include <stdlib.h>
static int left = 40;
static void count(void) { left--; }
static void divide(void) { left = 1 / left; }
int main(void) {
  atexit(divide);
  for (int i = 0; i < 40; i++) atexit(count);
  return 0;
}
