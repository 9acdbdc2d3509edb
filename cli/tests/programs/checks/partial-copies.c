// expect: TRUE
// run: --checks uninitialized --no-malloc-may-fail
#include <stdlib.h>
#include <string.h>
int input(void);
int main(void) {
  struct { unsigned a : 3, b : 3; int c[2]; } s, t, u;
  int zeros[40] = {0};
  s.a = s.c[1] = 1;
  t = s;
  memcpy(&u, &t, sizeof u);
  return u.a + u.c[1] + zeros[input() & 31] + *(char *)calloc(1, 1);
}
