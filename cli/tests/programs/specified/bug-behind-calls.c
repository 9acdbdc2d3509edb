// expect: FALSE
// run: --64
// output: division-by-zero
// The violation depends on nothing that the calls return or write.
#define _GNU_SOURCE
#include <locale.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/utsname.h>
#include <unistd.h>
int main(int argc, char **argv) {
  struct utsname system;
  char target[300], *text;
  setlocale(LC_ALL, "");
  uname(&system);
  ssize_t length = readlinkat(3, "link", target, sizeof target);
  char *terminal = ttyname(0);
  struct servent *service = getservbyname("ssh", 0);
  asprintf(&text, "%d", argc);
  return 10 / (argc - 1) + (length && terminal && service);
}
