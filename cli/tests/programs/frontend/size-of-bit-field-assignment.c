// expect: UNKNOWN
// output: size of a value whose type is that of a bit-field
// gcc gives 1, and clang 4.
#include <assert.h>
struct { unsigned b : 3; } s;
int main(void) { assert(sizeof(s.b = 1) == 4); }
