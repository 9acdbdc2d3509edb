// expect: UNKNOWN
// run: --enforce-contract f
// output: clause that runs inline assembly
int state;
static int touch(void) { __asm__ volatile("" : "=m"(state)); return 1; }
void f(void) __CPROVER_assigns() __CPROVER_ensures(touch()) {}
