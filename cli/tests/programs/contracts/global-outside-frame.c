// expect: FALSE
// run: --enforce-contract count
// output: outside-frame
unsigned calls;
void count(void) __CPROVER_assigns() { calls++; }
