// expect: TRUE
#include <netdb.h>
int main(void) {
  struct addrinfo hints = {.ai_family = AF_INET}, *found;
  if (getaddrinfo(0, "80", &hints, &found)) return 1;
  for (struct addrinfo *each = found; each; each = each->ai_next)
    ((struct sockaddr_in *)each->ai_addr)->sin_port = 0;
  freeaddrinfo(found);
}
