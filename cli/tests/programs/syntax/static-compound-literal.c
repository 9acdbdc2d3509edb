// expect: TRUE
#include <assert.h>
static int *counters(void) { return (static int[2]){5}; }
int main(void) {
  static int *other = &(static int){3};
  ++*counters();
  assert(counters()[0] == 6 && counters()[1] == 0 && *other == (register int){3});
}
