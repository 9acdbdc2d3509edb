// expect: UNKNOWN
// run: --verbose
// output: it may be cut off by the operation at blocked-in-library.c:9:
#include <getopt.h>
static struct option options[] = {{"version", 0, 0, 'V'}, {0}};
int main(void) {
  char *arguments[] = {"program", "-Wversion", 0};
  int zero = 0;
  getopt_long(2, arguments, "W;", options, 0);
  return zero ? 1 / zero : 0;
}
