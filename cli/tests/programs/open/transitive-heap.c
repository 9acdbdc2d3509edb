// expect: UNKNOWN
// run: --preset execution
// output: effects of use
#include <assert.h>
#include <stdlib.h>
struct s { int *p; };
void use(const struct s *);
int main(void) {
  struct s s = {calloc(1, sizeof(int))};
  use(&s);
  if (s.p) assert(*s.p == 0);
}
