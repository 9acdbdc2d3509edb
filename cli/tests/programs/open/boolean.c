// expect: TRUE
#include <assert.h>
struct s { int n; _Bool b; };
void get(struct s *);
struct s any(void);
int main(void) {
  struct s s;
  get(&s);
  assert(s.b <= 1);
  assert(any().b <= 1);
}
