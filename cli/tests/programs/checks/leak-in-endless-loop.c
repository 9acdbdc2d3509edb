// expect: FALSE
// run: --checks leaks
// output: memory leak
#include <stdlib.h>
int main(void) {
  for (;;) malloc(1);
}
