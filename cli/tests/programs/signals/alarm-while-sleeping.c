// expect: UNKNOWN
// output: whether a timer expires while the program waits
// The process dies before it gets to the assertion.
#include <assert.h>
#include <unistd.h>

int main(void) {
  alarm(1);
  sleep(5);
  assert(0);
}
