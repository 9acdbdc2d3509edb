// expect: FALSE
// run: --checks default,leaks --stop-on-fail
// output: memory leak
#include <stdlib.h>
int main(void) {
  {
    void *blocks[2];
    blocks[1] = malloc(1);
  }
  exit(0);
}
