// expect: FALSE
// run: --checks termination
// output: non-termination
int __VERIFIER_nondet_int(void);
static int root(int n) { return n <= 0 ? 0 : 1 + root(n - n / 2); }
int main(void) { return root(__VERIFIER_nondet_int()) == 0; }
