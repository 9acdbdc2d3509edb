// expect: FALSE
// The preprocessor marks the expansion of `bool` as part of a system header.
#include <assert.h>
#include <stdbool.h>
bool is_ready(void);
int main(void) { assert(is_ready()); }
