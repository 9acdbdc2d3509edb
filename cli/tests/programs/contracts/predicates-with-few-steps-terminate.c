// expect: TRUE
// run: --enforce-contract f
static int halves(unsigned char n) { while (n) n /= 2; return 1; }
static int descends(unsigned n) { return n == 0 || descends(n - 1); }
void f(unsigned char n) __CPROVER_assigns() __CPROVER_ensures(halves(n) && descends(3)) {}
