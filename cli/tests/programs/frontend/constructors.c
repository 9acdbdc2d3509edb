// expect: FALSE
// output: trace != 1234
#include <assert.h>
static int trace;
__attribute__((constructor)) static void b(void) { trace = trace * 10 + 2; }
__attribute__((constructor(200))) static void a(void) { trace = trace * 10 + 1; }
__attribute__((destructor)) static void c(void) { trace = trace * 10 + 4; }
__attribute__((destructor(200))) static void d(void) { assert(trace != 1234); }
int main(void) { trace = trace * 10 + 3; }
