// expect: FALSE
// run: --checks default,uninitialized --sample p --steplimit 200M
// output: the call reads a byte that has not been initialized
// no-output: a test case
#include <stdio.h>

int main(void) {
  char name[400];
  name[0] = 'a', name[2] = 0;
  if (getchar() != 'g') name[1] = 'b';
  puts(name);
}
