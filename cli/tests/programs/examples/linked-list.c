// expect: TRUE
// run: --checks default,leaks
#include "../../../../examples/linked-list.c"
