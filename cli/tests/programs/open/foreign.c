// expect: UNKNOWN
// run: --preset predicate --checks assertions
// output: could not be confirmed
#include <assert.h>
void get(int *);
int *find(void);
int main(void) {
  int *p = find();
  *p = 1;
  get(p);
  assert(*p == 1);
}
