// expect: TRUE
// run: --64 --steplimit 3G
// The library stays within the member arrays of the pointers that it loads from a `va_list` and from a vector.
#include <stdarg.h>
#include <stdio.h>
#include <sys/uio.h>
struct user { int id; char name[8], city[16]; int age; } user = {1, "bob", "Oslo", 3};
static void say(const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  vfprintf(stderr, format, arguments);
  va_end(arguments);
}
int main(void) {
  say("%s %d\n", user.name, user.id);
  struct iovec parts[] = {{user.name, sizeof user.name}, {user.city, sizeof user.city}};
  return writev(1, parts, 2) < 0;
}
