// expect: FALSE
// output: error[stack-overflow]
#include <alloca.h>
#include <stdio.h>

int main(void) {
  for (int c; (c = getchar()) != EOF;) *(char *)alloca(64) = c;
}
