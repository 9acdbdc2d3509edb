// expect: TRUE
// run: --checks termination
// output: `n` decreases
int __VERIFIER_nondet_int(void);
static unsigned paths(int n) { return n < 2 ? 1 : paths(n - 1) + paths(n - 2); }
int main(void) { return paths(__VERIFIER_nondet_int()) == 0; }
