#include <getopt.h>
#include <stdio.h>
#include <unistd.h>

static const struct option options[] = {
    {"size", 1, 0, 's'}, {"sign", 0, 0, 'g'}, {"colour", 0, 0, 'c'}, {"color", 0, 0, 'c'}, {0}};

static void parse(char *argument, const char *letters, int has_one_dash) {
  char *arguments[] = {"tool", argument, 0};
  optind = 0;
  int result = (has_one_dash ? getopt_long_only : getopt_long)(2, arguments, letters, options, 0);
  printf("%s: %c\n", argument, result);
  fflush(stdout);
}

int main(void) {
  char *arguments[] = {"-x", "-b", "--si=1", "--size", "--sig=1", "--other=1", "--col", "-col"};
  dup2(1, 2);
  for (int i = 0; i < 8; i++) {
    opterr = 1;
    parse(arguments[i], "ab:", 0);
    parse(arguments[i], "ab:", 1);
    parse(arguments[i], ":ab:", 0);
    opterr = 0;
    parse(arguments[i], "ab:", 0);
  }
}
