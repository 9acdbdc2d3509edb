// expect: FALSE
#include <assert.h>
struct range { int from, to; } any(void);
int main(void) {
  struct range r = any();
  assert(r.from <= r.to);
}
