// expect: TRUE
// output: Target: x86_64, LP64
// no-output: vacuous
#include <assert.h>
int main(void) {
  assert(sizeof(long) == 8);
}
