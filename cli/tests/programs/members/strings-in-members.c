// expect: TRUE
// run: --64 --preset absint --self-check
// A write to one member leaves the string in another terminated.
#include <stdio.h>
#include <stdlib.h>
struct host { char name[16]; int port; char path[24]; struct host *next; } *hosts;
int main(int argc, char **argv) {
  for (int i = 0; i < argc; i++) {
    struct host *host = malloc(sizeof *host);
    if (!host) return 1;
    snprintf(host->name, sizeof host->name, "%s", argv[i]);
    snprintf(host->path, sizeof host->path, "%s", argv[0]);
    host->next = hosts;
    hosts = host;
  }
  for (struct host *host = hosts; host; host = host->next) {
    host->port = -1;
    printf("%s %s\n", host->name, host->path);
  }
}
