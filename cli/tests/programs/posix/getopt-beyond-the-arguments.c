// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [assertion] `assert(optind <= 2)`
// glibc ends the group `-ab` and advances `optind`, although the program has already skipped it.
#include <assert.h>
#include <unistd.h>
int main(void) {
  char *arguments[] = {"p", "-ab", 0};
  getopt(2, arguments, "ab");
  optind++;
  getopt(2, arguments, "ab");
  assert(optind <= 2);
}
