// expect: ERROR
// run: --checks default,termination --enforce-contract f
// output: termination cannot be checked with the contracts of functions
int f(int n) __CPROVER_ensures(1) { return f(n); }

int main(void) { return f(0); }
