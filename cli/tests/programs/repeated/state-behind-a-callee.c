// expect: FALSE
// run: --function tick
// run: --function guarded
// run: --function with_local
#include <assert.h>
static int stack[4], top;
static void push(int value) { stack[top++] = value; }
static void get(int *value) { *value = 1; }
void tick(void) { push(1); }
void guarded(void) { assert(top >= 0); push(1); }
void with_local(void) { int value; get(&value); push(value); }
