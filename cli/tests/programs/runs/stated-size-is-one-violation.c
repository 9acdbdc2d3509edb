// expect: FALSE
// run: --sample p --steplimit 1G
// output: 1 violation:
// The run and the search find the same fault.
#include <stdio.h>

int main(int argc, char **argv) {
  char text[32];
  return snprintf(text, 64, "%d", argc);
}
