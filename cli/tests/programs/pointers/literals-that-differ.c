// expect: TRUE
#include <assert.h>
static int same(const char *a, const char *b) { return a == b; }
int main(void) { assert(!same("unlocked", "locked")); }
