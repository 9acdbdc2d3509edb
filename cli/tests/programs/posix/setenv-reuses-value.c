// expect: TRUE
#include <assert.h>
#include <stdlib.h>
int main(void) {
  setenv("A", "1", 1);
  char *first = getenv("A");
  setenv("A", "1", 1);
  assert(getenv("A") == first);
}
