// expect: TRUE
// run: --enforce-contract depth
unsigned depth(unsigned n) __CPROVER_ensures(__CPROVER_return_value == n) { return n ? 1 + depth(n - 1) : 0; }
