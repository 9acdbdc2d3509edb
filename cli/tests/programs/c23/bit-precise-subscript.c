// expect: FALSE
// run: --64
// output: out-of-bounds
struct { int small[4], other[4]; } both;
int main(void) { return both.small[5uwb]; }
