// expect: ERROR
// run: --enforce-contract f
// output: a second contract of 'f'
int f(int x) __CPROVER_ensures(__CPROVER_return_value > 0);
int f(int x) __CPROVER_ensures(__CPROVER_return_value < 10) { return -1; }
