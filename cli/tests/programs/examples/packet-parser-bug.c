// expect: FALSE
// run: --stop-on-fail
// output: out-of-bounds read
#include "../../../../examples/packet-parser-bug.c"
