// expect: UNKNOWN
// run: --steplimit 300M --verbose
// output: unknown [use-after-free] `address->sa_family`
// The address ends with its list.
#include <netdb.h>
int main(void) {
  struct addrinfo hints = {.ai_family = AF_INET}, *found;
  if (getaddrinfo(0, "80", &hints, &found)) return 1;
  struct sockaddr *address = found->ai_addr;
  freeaddrinfo(found);
  return address->sa_family;
}
