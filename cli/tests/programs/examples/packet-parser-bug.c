// expect: FALSE
// output: out-of-bounds read
#include "../../../../examples/packet-parser-bug.c"
