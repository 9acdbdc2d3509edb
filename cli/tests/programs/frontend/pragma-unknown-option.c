// expect: ERROR
// output: the compiler option 'rounding-math'
#pragma GCC optimize("O2", "no-tree-vectorize,rounding-math")
int main(void) { return 0; }
