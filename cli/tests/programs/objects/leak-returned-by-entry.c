// expect: TRUE
// run: --64 --checks default,leaks --function make
#include <stdlib.h>
void *make(void) { return malloc(4); }
