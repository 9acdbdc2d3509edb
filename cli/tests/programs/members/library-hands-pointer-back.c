// expect: UNKNOWN
// run: --64 --preset absint
// output: 8 open
// Each case leaves `name` through a pointer that the library has handed back or loaded, so none is proved.
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
struct user { int id; char name[8], city[16]; int age; } user = {1, "12 ab", "c", 3};
static int compare(const void *one, const void *other) {
  return ((const char *)one)[8];
}
static void say(const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  vprintf(format, arguments);
  va_end(arguments);
}
int main(void) {
  char *end, *word;
  struct iovec vector = {user.name, 9};
  switch (getchar()) {
  case 'a': strtol(user.name, &end, 10); return end[8];
  case 'b': return (word = fgets(user.name, 8, stdin)) ? word[8] : 0;
  case 'c': return (word = memcpy(user.name, "a", 1))[8];
  case 'd': qsort(user.name, 8, 1, compare); return 0;
  case 'e': return readv(0, &vector, 1) < 0;
  case 'f': memset(user.name, 'a', 8); say("%s", user.name); return 0;
  case 'g': memset(user.name, 'a', 8); word = user.name; return !strsep(&word, ",");
  default: return (word = stpcpy(user.name, "a"))[7];
  }
}
