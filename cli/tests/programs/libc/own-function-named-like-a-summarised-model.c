// expect: UNKNOWN
// run: --preset memory
// output: unknown [assertion] `assert(strlen("ab") == 2)`
// The summary of the library's `strlen` does not stand for the user's.
#include <assert.h>
unsigned long strlen(const char *text) { return 7; }
int main(void) { assert(strlen("ab") == 2); }
