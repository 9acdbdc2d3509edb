// expect: UNKNOWN
// output: 'missing'
#include <assert.h>
int main(void) {
  assert(sizeof(missing + 1) == 4);
}
