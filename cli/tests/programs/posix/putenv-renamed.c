// expect: UNKNOWN
// run: --preset bmc
// output: name in a string of 'putenv'
#include <assert.h>
#include <stdlib.h>
#include <string.h>
static char definition[8] = "A=1";
int main(void) {
  unsetenv("BB");
  putenv(definition);
  strcpy(definition, "BB=2");
  char *value = getenv("BB");
  assert(!value || value[0] != '2');
}
