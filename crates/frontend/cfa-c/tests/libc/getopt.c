// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <getopt.h>

static const char *const letters[] = {"ab:c::", "+ab:", "-ab:", ":ab:"};
static char *const lines[][7] = {
    {"p"},
    {"p", "-a", "x", "-b", "y", "z"},
    {"p", "x", "y", "-aab1", "z", "-c"},
    {"p", "x", "-c2", "--", "-a", "y"},
    {"p", "-", "-?", "-:", "x", "-b"},
    {"p", "--"},
    {"p", "--all", "x", "--size", "1", "--size=2"},
    {"p", "--al", "--a", "--all=1", "--color=", "--size"},
    {"p", "--also", "--col", "--none", "--=", "-a"},
};
static char *const lines_with_w[][7] = {
    {"p", "-Wall", "x", "-W", "size", "1"},
    {"p", "-aWnone", "-W", "size=2", "-W"},
    {"p", "-Wall=1", "-Walso", "-Wsize"},
};
static int flag;
static const struct option options[] = {
    {"also", no_argument, &flag, 5},     {"all", no_argument, 0, 'a'}, {"size", required_argument, 0, 's'},
    {"color", optional_argument, 0, 'c'}, {0},
};

static void parse(char *const *line, const char *letters, _Bool has_names) {
  char *vector[7] = {0};
  int count = 0, result, index = -1;
  for (; line[count]; count++) vector[count] = line[count];
  optind = opterr = 0;
  do {
    result = has_names ? CALL(getopt_long, count, vector, letters, options, &index) : CALL(getopt, count, vector, letters);
    see(result), see(optind), see(optopt), see(optarg ? *optarg : -1), see(index), see(flag);
    for (int i = 0; i < count; i++) see_bytes(vector[i], 2);
  } while (result != -1);
}

static void cases(void) {
  CASE EACH(i, letters) EACH(j, lines) parse(lines[j], letters[i], 0);
  CASE EACH(i, letters) EACH(j, lines) parse(lines[j], letters[i], 1);
  CASE EACH(j, lines_with_w) parse(lines_with_w[j], "aW;", 1), parse(lines_with_w[j], ":aW;", 1);
}
