// expect: TRUE
// run: --checks default,leaks
#include "../../../../examples/packet-parser.c"
