// expect: TRUE
// no-output: is fused
// no-output: #pragma GCC target
// run: --target x86_64-linux-gnu
# 1 "intrinsics.h" 3
#pragma GCC push_options
#pragma GCC target("fma")
typedef double pair __attribute__((vector_size(16)));
extern inline __attribute__((gnu_inline, always_inline)) double fused(double x) { return x * x + x; }
#pragma GCC pop_options
# 12 "target-of-intrinsics.c"
int main(void) {
  double x = 2;
  return x * x > 5;
}
