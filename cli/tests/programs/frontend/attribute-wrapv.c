// expect: ERROR
// output: pass -fwrapv
__attribute__((optimize("-fwrapv"))) int next(int value) { return value + 1; }
int main(void) { return next(2147483647); }
