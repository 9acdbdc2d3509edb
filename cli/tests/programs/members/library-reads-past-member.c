// expect: UNKNOWN
// run: --64 --preset absint
// output: 9 open
// `name` has no terminator. Each case may go on into `city`, whether the function has a model or only a specification.
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
struct user { int id; char name[8], city[16]; int age; } user = {1, "12345678", "c", 3};
int main(void) {
  char copy[32];
  unsigned address = 0x10101010;
  switch (getchar()) {
  case 'a': puts(user.name); break;
  case 'b': printf(user.name); break;
  case 'c': printf("%.12s", user.name); break;
  case 'd': strncpy(copy, user.name, sizeof copy); break;
  case 'e': return strncmp(user.name, "12345678c", 9);
  case 'f': return !memchr(user.name, 0, 20);
  case 'g': return !strtok(user.name, ",");
  case 'h': return execl("/bin/echo", user.name, (char *)0);
  case 'i': return !inet_ntop(AF_INET, &address, user.name, 16);
  case 'j': printf("%.8s", user.name); break;
  default: strncpy(copy, user.name, sizeof user.name);
  }
}
