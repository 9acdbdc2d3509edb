// expect: UNKNOWN
// run: --no-test-cases --verbose
// output: call of 'getopt_long_only'
// output: proved [out-of-bounds-read] `table[own]`
// no-output: proved [out-of-bounds-read] `table[optind]`
// no-output: proved [assertion]
// no-output: unreachable [
#include <assert.h>
#include <getopt.h>
int table[4], own = 1, optind = 1;
int main(int argc, char **argv) {
  static struct option options[] = {{"all", 1, 0, 'a'}, {0}};
  getopt_long_only(argc, argv, "a:", options, 0);
  assert(!optarg);
  return table[own] ^ table[optind];
}
