// expect: UNKNOWN
// run: --preset bmc --steplimit 1G
// output: whether a call can succeed on a path with a final slash or dot
#include <assert.h>
#include <sys/stat.h>
#include <unistd.h>
int main(void) {
  if (mkdir("spool", 0700)) return 1;
  assert(rmdir("spool/.") != 0);
}
