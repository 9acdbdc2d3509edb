// expect: FALSE
// run: --enforce-contract get
int *const cell = (int[]){1};
int get(void) __CPROVER_ensures(__CPROVER_return_value == 1) { return *cell; }
