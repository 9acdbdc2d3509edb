// SPDX-License-Identifier: Apache-2.0
// Prints the settings in a file. With -u it prints their keys in upper case.
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void print_in_upper_case(const char *key, const char *value) {
  char upper[12];
  size_t length = strlen(key);
  if (length > sizeof upper) return;
  for (size_t i = 0; i < length; i++) upper[i] = toupper((unsigned char)key[i]);
  upper[length] = 0;
  printf("%s: %s", upper, value);
}

int main(int argc, char **argv) {
  int is_upper = getopt(argc, argv, "u") == 'u';
  FILE *file = optind < argc ? fopen(argv[optind], "r") : NULL;
  char line[80];
  while (file && fgets(line, sizeof line, file)) {
    char *equals = strchr(line, '=');
    if (strncmp(line, "set ", 4) != 0 || !equals) continue;
    *equals = 0;
    if (is_upper) print_in_upper_case(line + 4, equals + 1);
    else printf("%s: %s", line + 4, equals + 1);
  }
  return file ? 0 : 2;
}
