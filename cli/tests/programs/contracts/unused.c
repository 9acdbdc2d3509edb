// expect: TRUE
// output: function contracts are not used
int halve(int n) __CPROVER_requires(n > 0) __CPROVER_ensures(0) { return n / 2; }
int main(void) { return 1 / halve(2); }
