// expect: TRUE
// The whole declarator of a parameter may stand in parentheses.
#include <assert.h>

typedef int T;
static T twice(T x) { return 2 * x; }
static T apply(T (f(T)), T (values[2]));
static T apply(T ((f(T x))), T (values[])) { return f(values[1]); }
static T again(const T ((f)(int)), T *(g(void *, T *)), T (T));

int main(void) { assert(apply(twice, (T[]){1, 2}) == 4); }
