// expect: FALSE
#include <assert.h>
void get(int *);
int main(void) {
  int x = 0;
  void (*f)(int *) = get;
  f(&x);
  assert(x == 0);
}
