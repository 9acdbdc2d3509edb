// expect: UNKNOWN
// output: whether literals share their storage
#include <assert.h>
__attribute__((noipa)) static int same(const char *a, const char *b) { return a == b; }
int main(void) {
  const char *whole = "unlocked";
  assert(!same(whole + 2, "locked"));
}
