// expect: UNKNOWN
// run: --preset bmc-sat --64
// output: not the name of a type
int broken(void) { undeclared_t x; return 1; }
int (*table[])(void) = {broken};
int main(void) { return table[0](); }
