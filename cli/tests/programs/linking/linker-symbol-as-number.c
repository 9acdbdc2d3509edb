// expect: UNKNOWN
// output: the linker may place anywhere
#include <assert.h>
#include <stdint.h>
extern char stack_size;
int main(void) { assert((uintptr_t)&stack_size >= 2048); }
