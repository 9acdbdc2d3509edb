// expect: UNKNOWN
// output: a temporary file yields
#include <assert.h>
#include <stdio.h>
int main(void) {
  FILE *file = tmpfile();
  if (!file || fputc('x', file) == EOF || fseek(file, 0, SEEK_SET)) return 0;
  int c = fgetc(file);
  assert(c == EOF || c == 'x');
}
