// expect: TRUE
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
char *banner = "%s, version 2\n";
static const char usage[] = "usage: %s [-%c]\n";
static const struct { int code; const char *format; } errors[] = {{1, "no %s\n"}, {2, "bad %s\n"}};
static const char *ending(int count) { return count == 1 ? "%d file\n" : "%d files\n"; }
int main(int argc, char **argv) {
  char local[] = "%s: %d\n", number[16];
  printf(banner, "tool");
  printf(usage, "tool", 'x');
  printf(errors[argc & 1].format, "input");
  printf(ending(argc), argc);
  printf(local, "tool", argc);
  sprintf(number, argc > 1 ? "%d" : "0x%x", argc);
}
