// expect: TRUE
// run:
// run: --quiet
// output: TRUE is vacuous
#define NDEBUG
#include <assert.h>
int main(void) {
  assert(0);
}
