// expect: UNKNOWN
// run: --checks stack --steplimit 300M
// output: [unbounded-stack] `return skip(count)`
#include <stdio.h>

static unsigned skip(unsigned *count) {
  if (getchar() != ' ') return *count;
  ++*count;
  return skip(count);
}

int main(void) {
  unsigned count = 0;
  return skip(&count);
}
