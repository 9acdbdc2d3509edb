// expect: UNKNOWN
// run: --checks assertions --function update --preset bmc
// output: which object a pointer from outside the program points to
#include <assert.h>
static int counter;
static void clear(int *p) { *p = 0; }
void update(int *p) {
  clear(&counter);
  *p = 1;
  assert(counter == 0);
}
