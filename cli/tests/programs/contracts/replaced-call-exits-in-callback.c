// expect: UNKNOWN
// run: --replace-call-with-contract f
// output: replaced call that may run exit handlers
#include <assert.h>
#include <stdlib.h>
int dirty;
static void last(void) { assert(!dirty); }
static int compare(const void *a, const void *b) { dirty = 1; exit(0); }
int (*const order)(const void *, const void *) = compare;
void f(void) __CPROVER_assigns(dirty) __CPROVER_ensures(!dirty)
{ int a[2] = {1, 2}; qsort(a, 2, sizeof *a, order); dirty = 0; }
int main(void) { atexit(last); f(); }
