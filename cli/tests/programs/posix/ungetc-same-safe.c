// expect: TRUE
#include <assert.h>
#include <stdio.h>
int main(void) {
  int first = getchar();
  if (first == EOF) return 0;
  ungetc(first, stdin);
  assert(getc_unlocked(stdin) == first);
}
