// expect: UNKNOWN
// run: --checks termination --steplimit 600M
// output: a loop or recursion is not shown to end
// no-output: ends, as
int __VERIFIER_nondet_int(void);
static int odd(int n);
static int even(int n) { return n == 0 ? 1 : odd(n - 1); }
static int odd(int n) { return n == 0 ? 0 : even(n + 1); }
int main(void) { return even(__VERIFIER_nondet_int()); }
