// expect: UNKNOWN
// output: alignment of this expression
#include <assert.h>
extern char c;
int main(void) { assert(__alignof__(c) == 32); }
char c __attribute__((aligned(32)));
