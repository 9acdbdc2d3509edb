// expect: UNKNOWN
// run: --preset bmc-sat
// output: result of 'ftell'
#include <assert.h>
#include <stdio.h>
int main(void) {
  FILE *file = fopen("input", "r");
  if (!file || fseek(file, 5, SEEK_SET)) return 0;
  long position = ftell(file);
  assert(position < 0 || position == 5);
}
