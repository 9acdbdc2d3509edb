// expect: FALSE
// run: --checks default,leaks
// output: is not freed
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv) {
  FILE *input = argc > 1 ? fopen(argv[1], "r") : stdin;
  if (input == stdin && !malloc(1)) return 1;
  if (input) fclose(input);
}
