// expect: UNKNOWN
// run: --preset bmc-sat
// output: result of 'strtol'
// From version 2.38 on, glibc may read this as 3.
#include <assert.h>
#include <stdlib.h>
int main(void) { assert(strtol("0b11", 0, 0) == 0); }
