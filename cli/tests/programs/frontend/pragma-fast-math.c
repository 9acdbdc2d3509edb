// expect: ERROR
// output: the compiler option 'fast-math'
#pragma GCC optimize("O2", "fast-math")
int main(void) { return 0; }
