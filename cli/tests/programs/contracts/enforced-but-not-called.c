// expect: ERROR
// run: --enforce-contract f
// output: never calls 'f'
int f(void) __CPROVER_ensures(0) { return 1; }
int main(void) {}
