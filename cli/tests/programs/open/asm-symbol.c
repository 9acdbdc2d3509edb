// expect: UNKNOWN
// output: uses 'count'
#include <assert.h>
int count;
int main(void) {
  __asm__("incl count(%rip)");
  assert(count == 0);
}
