// expect: UNKNOWN
// run: --explain-unknown --suggest-for 0
// output: call of 'getcontext'
// no-output: limit was reached
// Nothing is left to search, although the loop has no bound.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <ucontext.h>
int main(void) {
  ucontext_t context;
  char line[100], *copy = malloc(100);
  while (copy && fgets(line, sizeof line, stdin)) {
    if (line[0] == 'u') getcontext(&context);
    puts(strcpy(copy, line));
  }
}
