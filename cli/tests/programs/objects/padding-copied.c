// expect: FALSE
#include <assert.h>
#include <string.h>
struct item { char tag; int value; };
int main(void) {
  struct item from = {1, 2}, to;
  memcpy(&to, &from, sizeof to);
  assert(to.value == 3);
}
