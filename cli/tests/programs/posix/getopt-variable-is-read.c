// expect: UNKNOWN
// run: --preset bmc-incremental
// output: whether POSIXLY_CORRECT is set
#include <assert.h>
#include <stdlib.h>
#include <unistd.h>
int main(void) {
  char *arguments[] = {"tool", "file", "-v", 0};
  if (getenv("POSIXLY_CORRECT")) assert(getopt(3, arguments, "v") == -1);
}
