// expect: FALSE
// output: write-to-constant
#include <stdlib.h>
int main(void) {
  mkstemp("aXXXXXX");
}
