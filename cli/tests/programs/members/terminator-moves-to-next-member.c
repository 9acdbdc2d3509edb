// expect: UNKNOWN
// run: --64 --preset absint --self-check
// output: `*next`
// The copy ends with a zero, but that zero lies behind the member that is being scanned.
#include <stdio.h>
#include <string.h>
static struct host { char name[8], alias[8]; long visits; } host;
static void reset(void) { memcpy(&host, "localhost", 10); }
int main(int argc, char **argv) {
  snprintf(host.name, sizeof host.name, "%s", argc > 1 ? argv[1] : "");
  for (const char *next = host.name; *next; next++)
    if (getchar() == 'r') reset();
}
