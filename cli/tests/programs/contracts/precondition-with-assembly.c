// expect: UNKNOWN
// run: --replace-call-with-contract f
// output: clause that runs inline assembly
int state;
void f(void) __CPROVER_requires(({ __asm__ volatile("" : "=m"(state)); 1; })) __CPROVER_assigns() {}
int main(void) { f(); }
