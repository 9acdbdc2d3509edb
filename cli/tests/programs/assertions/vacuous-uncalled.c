// expect: TRUE
// output: TRUE is vacuous
#include <assert.h>
void unused(int n) { assert(n); }
int main(void) {
  return 0;
}
