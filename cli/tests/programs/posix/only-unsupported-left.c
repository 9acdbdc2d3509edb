// expect: UNKNOWN
// run: --explain-unknown
// output: call of 'uname'
// no-output: the time limit was reached
// Nothing is left to search, although the loop has no bound.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
int main(void) {
  struct utsname system;
  char line[100], *copy = malloc(100);
  while (copy && fgets(line, sizeof line, stdin)) {
    if (line[0] == 'u') uname(&system);
    puts(strcpy(copy, line));
  }
}
