// expect: UNKNOWN
// output: order
#include <assert.h>
int get(int *);
int first(int a, int b) { return a; }
int main(void) {
  int x = 0;
  assert(first(x, get(&x)) == 0);
}
