// expect: FALSE
// run: --stop-on-fail
// output: ./program < ../input
// The loop asks feof, which a proof leaves open and a file decides.
#include <stdio.h>
int main(void) {
  char line[20], firsts[4];
  for (int count = 0; fgets(line, sizeof line, stdin) && !feof(stdin); count++) firsts[count] = line[0];
}
