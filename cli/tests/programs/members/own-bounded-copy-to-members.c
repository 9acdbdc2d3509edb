// expect: TRUE
// run: --64 --preset absint --option absint.withoutPasses=shapes,modes,paths
// A function of the program leaves each member terminated.
#include <stdio.h>
static void copy(char *to, const char *from, size_t size) {
  while (--size != 0)
    if ((*to++ = *from++) == 0) break;
  if (size == 0) *to = 0;
}
struct server { int port; char host[64], root[64], user[32]; int flags; };
int main(int argc, char **argv) {
  struct server server;
  copy(server.host, argv[0], sizeof server.host);
  copy(server.root, "/", sizeof server.root);
  copy(server.user, argv[0], sizeof server.user);
  puts(server.host), puts(server.root), puts(server.user);
}
