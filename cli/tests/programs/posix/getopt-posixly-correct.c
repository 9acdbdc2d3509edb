// expect: UNKNOWN
// run: --preset bmc-incremental
// output: whether POSIXLY_CORRECT is set
#include <assert.h>
#include <stdlib.h>
#include <unistd.h>
int main(void) {
  char *arguments[] = {"tool", "file", "-v", 0};
  setenv("POSIXLY_CORRECT", "1", 1);
  assert(getopt(3, arguments, "v") == 'v');
}
