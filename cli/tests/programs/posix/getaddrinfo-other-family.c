// expect: UNKNOWN
// run: --steplimit 300M --verbose
// output: unknown [out-of-bounds-write]
// An address of IPv4 is shorter than one of IPv6.
#include <netdb.h>
int main(void) {
  struct addrinfo hints = {.ai_family = AF_INET}, *found;
  if (getaddrinfo(0, "80", &hints, &found)) return 1;
  ((struct sockaddr_in6 *)found->ai_addr)->sin6_scope_id = 0;
}
