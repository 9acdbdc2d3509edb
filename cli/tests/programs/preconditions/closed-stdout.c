// expect: FALSE
// output: use after free
#include <stdio.h>
int main(void) {
  fclose(stdout);
  fclose(stdout);
  return 0;
}
