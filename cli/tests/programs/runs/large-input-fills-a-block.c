// expect: FALSE
// run: --stop-on-fail --steplimit 1G
// output: Found by: fuzzing
#include <stdio.h>
#include <stdlib.h>
int main(void) {
  char *block = malloc(60000);
  size_t used = 0;
  for (int c, last = EOF; block && (c = getchar()) != EOF; last = c) {
    if (used > 60000) used = 0;
    if (c != last) block[used++] = c;
  }
}
