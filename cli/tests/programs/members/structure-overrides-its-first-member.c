// expect: UNKNOWN
// run: --64 --steplimit 1G
// output: which member array a stored pointer is derived from
// The second variable argument has the address of the first, but points to the whole structure. Its copy is no violation.
#include <stdarg.h>
#include <string.h>
struct user { char name[8]; int id; } user = {"bob", 1}, copy;
static void save(size_t size, ...) {
  va_list arguments;
  va_start(arguments, size);
  memcpy(&copy, va_arg(arguments, void *), size);
  va_end(arguments);
}
int main(void) {
  save(sizeof user.name, user.name);
  save(sizeof user, &user);
}
