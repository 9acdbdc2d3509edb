// expect: UNKNOWN
// run: --64 --preset bmc-sat
// output: sizes that Linux does not report
#include <assert.h>
#include <sys/stat.h>

int main(void) {
  struct stat entry;
  if (lstat("current", &entry) == 0 && S_ISLNK(entry.st_mode)) assert(entry.st_size < 4096);
}
