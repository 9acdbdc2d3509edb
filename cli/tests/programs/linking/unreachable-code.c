// expect: TRUE
#include <assert.h>
int broken(void) { undeclared_t x; return 1 +; }
int nested(void) { int inner(void) { return 1; } return inner(); }
int (*unused[])(void) = {broken, nested};
static int one(void) { return 1; }
static int (*used[])(void) = {one};
int main(void) { assert(used[0]() == 1); }
