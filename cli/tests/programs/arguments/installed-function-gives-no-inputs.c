// expect: UNKNOWN
// run: --isystem include --preset bmc-sat
// output: unknown [division-by-zero] `10 / gauge_count()`
// Each fault needs behaviour that the real library may not have.
#include <gauge.h>
#include <string.h>
int main(int argc, char **argv) {
  if (argc == 1) return 10 / gauge_count();
  if (argc == 2) {
    char name[4];
    gauge_name(name, sizeof name);
    return strlen(name);
  }
  int value;
  gauge_watch(&value);
  value = 0;
  gauge_update();
  return 10 / value;
}
