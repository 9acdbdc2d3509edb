// expect: TRUE
// run: --64 --preset absint --self-check
// A scan ends within its member array, also in an element of a table and while another member is written.
#include <stdio.h>
static struct host { char name[8], alias[8]; long visits; } hosts[3];
int main(int argc, char **argv) {
  struct host *host = &hosts[getchar() & 1];
  snprintf(host->alias, sizeof host->alias, "%s", argc > 1 ? argv[1] : "");
  for (int i = 0; host->alias[i]; i++) host->name[i] = host->alias[i];
}
