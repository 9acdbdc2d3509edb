// expect: FALSE
// run: --64
// output: use-after-free
#include <stdio.h>

static void finish(FILE *report) { fclose(report); }

int main(void) {
  finish(stdout);
  puts("done");
}
