// expect: TRUE
// no-output: evaluated from left to right
// The main of a unit test adds the failure counts of five test functions that share a counter.
#include <assert.h>
static int runs;
static int test_a(void) { runs++; return 0; }
static int test_b(void) { runs++; return 0; }
static int test_c(void) { runs++; return 0; }
static int test_d(void) { runs++; return 0; }
static int test_e(void) { runs++; return 0; }

int main(void) {
  int failed = test_a() + test_b() + test_c() + test_d() + test_e();
  assert(runs == 5);
  return failed;
}
