// expect: TRUE
#pragma GCC optimize("Os", "-fno-strict-aliasing")
__attribute__((noinline, aligned(8), optimize("3,no-stack-protector"))) int one(void) { return 1; }
static int optimize(const char *goal) { return *goal; }
int main(void) {
  __attribute__((unused)) int result = optimize("size");
  return one();
}
