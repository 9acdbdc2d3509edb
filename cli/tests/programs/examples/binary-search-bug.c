// expect: FALSE
// output: out-of-bounds read
#include "../../../../examples/binary-search-bug.c"
