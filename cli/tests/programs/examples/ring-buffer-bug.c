// expect: FALSE
// output: out-of-bounds read
#include "../../../../examples/ring-buffer-bug.c"
