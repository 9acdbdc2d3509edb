// expect: UNKNOWN
// run: --checks assertions
// output: an access through an integer that has left its object
#include <assert.h>
#include <stdint.h>
#include <string.h>
int a, b;
int main(void) {
  if ((uintptr_t)&a + sizeof a == (uintptr_t)&b) {
    memset((void *)((uintptr_t)&a + sizeof a), 1, sizeof b);
    assert(b == 0);
  }
}
