// expect: UNKNOWN
// run: --no-test-cases
// output: unknown [use-after-free] `first[0]`
// The call frees a vector that becomes empty. The program itself frees nothing.
#define _GNU_SOURCE
#include <argz.h>
#include <stdlib.h>

int main(void) {
  size_t length = 2;
  char *vector = malloc(length), *first = vector;
  if (!vector) return 0;
  vector[0] = 'a';
  vector[1] = 0;
  argz_delete(&vector, &length, vector);
  first[0] = 1;
}
