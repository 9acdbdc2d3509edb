// expect: UNKNOWN
// output: call of 'parse_options', which has no body
// output: blocked [out-of-bounds-read] `names[level]`
#include "project.h"
int level;
static const char names[3] = "qnl";
int main(int argc, char **argv) {
  parse_options(argc, argv);
  return level ? names[level] : 0;
}
