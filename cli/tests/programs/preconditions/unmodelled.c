// expect: UNKNOWN
// output: pointer whose object is unknown
#include <stdlib.h>
int main(void) {
  mkstemp("aXXXXXX");
}
