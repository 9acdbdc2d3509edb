// expect: FALSE
// output: out-of-bounds write
#include "../../../../examples/string-copy-bug.c"
