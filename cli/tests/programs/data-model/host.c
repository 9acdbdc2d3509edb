// expect: TRUE
// output: Data model: LP64
// no-output: vacuous
#include <assert.h>
int main(void) {
  assert(sizeof(long) == 8);
}
