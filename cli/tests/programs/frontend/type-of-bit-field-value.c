// expect: UNKNOWN
// output: type is that of a bit-field
#include <assert.h>
struct { unsigned b : 3; } s;
int main(void) {
  __auto_type x = ({ s.b; });
  __typeof__(s.b++) y = 9;
  x = 9;
  assert(x == 9 || y == 9);
}
