// expect: UNKNOWN
// output: arguments cannot be checked
#include <stdlib.h>
int main(void) {
  mkstemp("aXXXXXX");
}
