// expect: UNKNOWN
// run: --preset bmc-sat
// output: a forced tail call
static int load(int *cell) { return *cell; }
static int forward(int *cell) { __attribute__((musttail)) return load(__builtin_alloca(4)); }
int main(void) { return forward(0); }
