// expect: UNKNOWN
// run: --64 --preset absint --self-check
// output: `puts(host->name)`
// `strncpy` may fill the whole member.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
struct host { struct host *next; char name[8]; } *hosts;
int main(int argc, char **argv) {
  for (int i = 0; i < argc; i++) {
    struct host *host = calloc(1, sizeof *host);
    if (!host) return 1;
    host->next = hosts;
    hosts = host;
    strncpy(host->name, argv[i], sizeof host->name);
  }
  for (struct host *host = hosts; host; host = host->next) puts(host->name);
}
