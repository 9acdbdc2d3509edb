// expect: FALSE
// run: --preset bmc-incremental -D_GNU_SOURCE
// glibc keeps the ordering of the first scan, and its own `optopt`.
#include <unistd.h>
void reach_error(void);
int main(void) {
  char *arguments[] = {"p", "x", "-y", "-b", 0};
  getopt(1, arguments, "-a");
  optind = 1;
  if (getopt(4, arguments, "+b") != 1 || getopt(4, arguments, "b") != '?') return 0;
  optopt = 0;
  if (getopt(4, arguments, "b") == 'b' && optopt == 'y') reach_error();
}
