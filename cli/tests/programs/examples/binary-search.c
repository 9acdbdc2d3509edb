// expect: TRUE
// run: --checks default,leaks
#include "../../../../examples/binary-search.c"
