// expect: TRUE
// run: --checks default,leaks
#include "../../../../examples/ring-buffer.c"
