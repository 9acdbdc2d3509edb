// expect: FALSE
// run: --enforce-contract get
static int state = 1;
int get(void) __CPROVER_ensures(__CPROVER_return_value == 1) { return state; }
