// expect: TRUE
// run: --enforce-contract f
static int counts(unsigned n) { for (unsigned i = 0; i < n; i++) {} return 1; }
static int halves(unsigned char n) { while (n) n /= 2; return 1; }
static int descends(unsigned n) { return n == 0 || descends(n - 1); }
void f(unsigned n) __CPROVER_assigns() __CPROVER_ensures(counts(n) && halves(n & 255) && descends(3)) {}
