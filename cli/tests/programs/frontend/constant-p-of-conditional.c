// expect: UNKNOWN
// output: call of '__builtin_constant_p'
// gcc simplifies the operand and gives 1.
#include <assert.h>
int main(int argc, char **argv) { assert(__builtin_constant_p(argc ? 1 : 1)); }
