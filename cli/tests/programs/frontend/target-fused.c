// expect: TRUE
// output: no floating-point multiplication is fused
__attribute__((noinline, target_clones("default", "fma"))) double square(double x) { return x * x; }
int main(void) { return square(2) > 5; }
