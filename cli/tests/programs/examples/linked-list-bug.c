// expect: FALSE
// output: use after free
#include "../../../../examples/linked-list-bug.c"
