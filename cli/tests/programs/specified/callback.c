// expect: TRUE
// run: --64 --preset absint
#define _GNU_SOURCE
#include <ftw.h>
#include <stdio.h>
static int kinds[7];
static int visit(const char *path, const struct stat *status, int kind, struct FTW *where) {
  kinds[kind] = 1;
  return puts(path) < 0;
}
int main(void) { return nftw(".", visit, 8, 0); }
