// expect: UNKNOWN
// run: --steplimit 300M --verbose --checks assertions
// output: unknown [assertion]
// output: the memory at '_variables'
// The symbol may be the address of any variable.
#include <assert.h>
extern int _variables;
int *first = &_variables;
static int count;
int main(void) {
  *first = 1;
  assert(count == 0);
}
