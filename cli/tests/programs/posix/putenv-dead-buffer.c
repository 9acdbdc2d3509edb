// expect: FALSE
// run: --stop-on-fail
// The environment keeps the buffer, and each search reads it.
#include <stdlib.h>
static void define(void) {
  char text[] = "A=1";
  putenv(text);
}
int main(void) {
  define();
  return getenv("B") != 0;
}
