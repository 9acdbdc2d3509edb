// expect: UNKNOWN
// run: --enforce-contract f
// output: clause with 'goto' or 'return'
int f(int x) __CPROVER_ensures(({ return 0; 0; })) { return x; }
