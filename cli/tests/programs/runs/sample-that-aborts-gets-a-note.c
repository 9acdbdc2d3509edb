// expect: FALSE
// run: --steplimit 1G --sample=./program
// output: the sample "./program" is killed by signal 6
#include <stdlib.h>
int main(int argc, char **argv) {
  if (argc < 2) abort();
  return 100 / argv[1][0];
}
