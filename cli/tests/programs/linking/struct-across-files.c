// expect: TRUE
// run: --64
#include <assert.h>
struct pair { int a, b; };
struct pair make(int a);
int main(void) { struct pair p = make(1); assert(p.b == 2); }
