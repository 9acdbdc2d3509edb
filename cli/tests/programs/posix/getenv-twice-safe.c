// expect: TRUE
#include <assert.h>
#include <stdlib.h>
int main(void) {
  const char *home = getenv("HOME");
  if (getenv("USER")) assert(getenv("HOME") == home);
}
