// expect: TRUE
#include <assert.h>
#include <stdio.h>
int main(void) {
  FILE *file = fopen("input", "r");
  if (!file) return 0;
  int first = fileno(file);
  assert(fileno(file) == first);
}
