// expect: FALSE
// run: --isystem include
// output: division-by-zero
#include <gauge.h>
int main(int argc, char **argv) {
  char name[4];
  gauge_name(name, sizeof name);
  return 10 / (argc - 1);
}
