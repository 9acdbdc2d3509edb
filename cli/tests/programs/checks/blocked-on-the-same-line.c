// expect: FALSE
// output: blocked [assertion]
#include <assert.h>
static int pair[2];
static void overrun(int at) { pair[at] = 0; }
static void run(int n) { overrun(n); assert(n == 9); }
int main(void) { run(2); }
