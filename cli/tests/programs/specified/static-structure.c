// expect: TRUE
// run: --64 --preset absint
#include <netdb.h>
#include <stdio.h>
int main(void) {
  struct servent *service = getservbyname("ssh", "tcp");
  if (!service) return 1;
  printf("%s %d\n", service->s_name, service->s_port);
  return 0;
}
