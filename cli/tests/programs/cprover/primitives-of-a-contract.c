// expect: TRUE
// run: --checks default,pointer-primitive --replace-all-calls
// The code for a contract may ask about any pointer.
#include <stdlib.h>
void release(char *text) __CPROVER_frees(text) __CPROVER_ensures(!text || __CPROVER_was_freed(text));
int main(void) { release(malloc(1)); }
