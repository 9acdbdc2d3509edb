// expect: UNKNOWN
// run: --preset bmc-sat
// output: that the program has not opened
#include <assert.h>
#include <unistd.h>
int main(void) { assert(write(77, "x", 1) < 0); }
