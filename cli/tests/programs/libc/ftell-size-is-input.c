// expect: FALSE
#include <assert.h>
#include <stdio.h>
int main(void) {
  FILE *file = fopen("input", "r");
  if (!file) return 0;
  fseek(file, 0, SEEK_END);
  assert(ftell(file) < 100);
}
