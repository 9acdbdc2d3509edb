// expect: TRUE
// run: --64 --preset bmc-sat
#include <assert.h>
#include <netinet/in.h>

int main(void) {
  struct sockaddr_in peer;
  socklen_t size = sizeof peer;
  int server = socket(AF_INET, SOCK_STREAM, 0);
  if (listen(server, 1) || accept(server, (struct sockaddr *)&peer, &size) < 0) return 1;
  assert(peer.sin_family == AF_INET);
}
