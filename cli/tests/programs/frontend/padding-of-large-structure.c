// expect: UNKNOWN
// run: --64 --preset bmc-incremental
// output: padding of a structure
#include <assert.h>
struct table { struct { char tag; short value; } rows[1100]; };
struct table from, to;
int main(void) {
  to = from;
  assert(((unsigned char *)&to.rows[1099])[1] == 0);
}
