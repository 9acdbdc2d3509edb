// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
void reach_error(void);
int main(void) {
  char *p = malloc(1);
  puts("allocates a buffer");
  char *q = strdup("x");
  if (p && !q && errno == ENOMEM && calloc(1, 1)) reach_error();
}
