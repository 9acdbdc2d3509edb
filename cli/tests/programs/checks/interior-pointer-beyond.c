// expect: FALSE
// run: --no-malloc-may-fail
// output: out-of-bounds read
#include <stdlib.h>
#include <string.h>
int input(void);
struct cursor { char *at; };
int main(void) {
  char a[4] = {0}, *b = calloc(8, 1);
  struct cursor c = {input() ? a + 4 : b + 7}, d;
  memcpy(&d, &c, sizeof d);
  return *d.at;
}
