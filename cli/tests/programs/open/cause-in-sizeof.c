// expect: UNKNOWN
// output: '__builtin_missing'
#include <assert.h>
int main(void) {
  assert(sizeof(__builtin_missing + 1) == 4);
}
