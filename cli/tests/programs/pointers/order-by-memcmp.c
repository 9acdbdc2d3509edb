// expect: UNKNOWN
// run: --no-test-cases
// output: bits of an address
#include <assert.h>
#include <string.h>
int a[64], b[64];
int main(void) {
  int *p = b, *q = a;
  assert(memcmp(&p, &q, sizeof p) > 0);
}
