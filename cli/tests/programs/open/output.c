// expect: FALSE
#include <assert.h>
void get(int *);
int main(void) {
  int x = 0;
  get(&x);
  assert(x != 5);
}
