// expect: TRUE
// run: --64
#include <assert.h>
int main(void) { unsigned long long a = 1ull << 63; assert((unsigned long long)((unsigned __int128)a * 4 >> 64) == 2); }
