// expect: UNKNOWN
// run: --64 --preset absint --checks assertions --steplimit 1G
// output: 5 open lines
// Two results may or may not be one object, and the second call may overwrite the first result.
#include <assert.h>
#include <netdb.h>
#include <unistd.h>
int main(int argc, char **argv) {
  struct servent *first = getservbyname("ssh", "tcp");
  char *input = ttyname(0);
  if (!first || !input) return 1;
  int port = first->s_port;
  char letter = input[0];
  struct servent *second = getservbyname("http", "tcp");
  char *output = ttyname(1);
  if (!second || !output) return 1;
  if (argc == 1) assert(first == second);
  if (argc == 2) assert(first != second);
  if (argc == 3) assert(first->s_port == port);
  if (argc == 4) assert(input[0] == letter);
  if (argc == 5) assert(input != output);
}
