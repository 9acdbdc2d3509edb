// expect: FALSE
// output: has no effect
#pragma CPROVER check disable "pointer"
int main(void) { return *(int *)0; }
