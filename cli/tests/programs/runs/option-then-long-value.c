// expect: FALSE
// run: --stop-on-fail
// output: --name
// output: where the member array has room for 8 bytes
#include <getopt.h>
#include <string.h>
static struct { char name[8], rest[200000]; } user;
int main(int argc, char **argv) {
  static const struct option options[] = {{"name", required_argument, 0, 1000}, {0}};
  if (getopt_long(argc, argv, "", options, 0) == 1000) strcpy(user.name, optarg);
}
