// expect: UNKNOWN
// run: --replace-call-with-contract f
// output: replaced call that may run exit handlers
#include <assert.h>
#include <stdlib.h>
typedef struct task task;
struct task { task *next; struct { void (*run)(void); } actions; };
void schedule(const task *first);
int dirty;
static void last(void) { assert(!dirty); }
static void quit(void) { exit(0); }
static const task only = {0, {quit}};
void f(void) __CPROVER_assigns(dirty) __CPROVER_ensures(!dirty) { dirty = 1; schedule(&only); dirty = 0; }
int main(void) { atexit(last); f(); }
