// expect: UNKNOWN
// run: --64 --preset bmc-sat
// output: ends at a symbolic link
#include <assert.h>
#include <sys/stat.h>

int main(void) {
  struct stat entry;
  if (stat("current", &entry) == 0) assert(!S_ISLNK(entry.st_mode));
}
