// expect: FALSE
// run: --checks default,leaks --stop-on-fail
// output: memory leak
#include <stdlib.h>
struct server { int stops; };
static void run(struct server *server) {
  while (!server->stops) malloc(1);
}
int main(void) {
  struct server server = {0};
  run(&server);
}
