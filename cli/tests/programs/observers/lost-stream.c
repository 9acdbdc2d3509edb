// expect: FALSE
// run: --checks default,leaks --sample p --steplimit 200M
// output: a stream of
// no-output: a test case
#include <stdio.h>

int main(void) {
  FILE *log = fopen("log", "w");
  if (!log || getchar() == 'q') return 1;
  return fclose(log);
}
