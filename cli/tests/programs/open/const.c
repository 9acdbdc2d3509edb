// expect: TRUE
#include <assert.h>
void show(const int *);
int main(void) {
  int x = 1;
  show(&x);
  assert(x == 1);
}
