// expect: UNKNOWN
// output: initialiser that is not constant
#include <assert.h>
unsigned short serial[] = {"v1"[0], "v1"[3]};
int main(void) { assert(serial[0] == 0); }
