// expect: UNKNOWN
// run: --64 --preset absint --steplimit 1G
// output: assert(!seen)
#include <assert.h>
#include <ftw.h>
static int seen;
static int visit(const char *path, const struct stat *status, int kind) { return seen = 1; }
int main(void) {
  ftw(".", visit, 8);
  assert(!seen);
}
