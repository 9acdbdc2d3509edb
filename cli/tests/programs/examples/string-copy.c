// expect: TRUE
// run: --checks default,leaks
#include "../../../../examples/string-copy.c"
