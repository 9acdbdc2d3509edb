// expect: TRUE
// POSIX: the length of the peer's address is stored, which for AF_INET is that of sockaddr_in.
#include <assert.h>
#include <netinet/in.h>
#include <sys/socket.h>
int main(void) {
  int server = socket(AF_INET, SOCK_STREAM, 0);
  if (server < 0 || listen(server, 1)) return 0;
  struct sockaddr_in peer;
  socklen_t length = sizeof peer;
  if (accept(server, (struct sockaddr *)&peer, &length) < 0) return 0;
  assert(length == sizeof peer);
}
