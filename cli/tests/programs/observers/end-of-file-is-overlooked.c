// expect: FALSE
// run: --checks termination --sample p --steplimit 200M
// output: so this loop never ends
// output: end-of-file-is-overlooked.c:15:3
// output: 1 violated
// no-output: a test case
// The state repeats in the inner loop too, but that one ends.
#include <stdio.h>

static char recent[4];

int main(void) {
  int next = 0;

  while (next != '\n') {
    for (int i = 0; i < 3; i++) recent[i] = recent[i + 1];
    recent[3] = next = getchar();
  }
}
