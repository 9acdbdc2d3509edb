// expect: FALSE
// run: --64 --steplimit 100M
// output: [use-after-free]
// gcc calls `fclose` first.
#include <stdio.h>
static int use(int a, int b) { return a ^ b; }
int main(void) {
  FILE *file = fopen("data", "r");
  return file ? use(fgetc(file), fclose(file)) : 1;
}
