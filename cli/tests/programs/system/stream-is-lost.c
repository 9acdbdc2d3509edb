// expect: FALSE
// run: --checks default,leaks
// run: --checks leaks
// run: --checks cleanup
// output: is not freed
// The models record the stream in several places, none of which keeps it reachable.
#include <stdio.h>

static int peek(void) {
  FILE *file = fopen("data", "r");
  if (!file) return EOF;
  if (fileno(file) < 0 || fseek(file, -1, SEEK_END)) return fclose(file);
  return ungetc(getc(file), file);
}

int main(void) { return peek(); }
