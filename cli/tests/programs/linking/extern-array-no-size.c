// expect: TRUE
// run: --64
#include <assert.h>
extern const unsigned char table[];
int main(void) { assert(table[1] == 5); }
