// expect: FALSE
// output: assert(x == 0)
#include <assert.h>
void get(int *);
int *last;
static void read_one(void) {
  int x = 0;
  last = &x;
  get(&x);
  assert(x == 0);
}
int main(void) {
  read_one();
  read_one();
  return last ? 0 : *last;
}
