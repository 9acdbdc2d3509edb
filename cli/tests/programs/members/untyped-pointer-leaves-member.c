// expect: FALSE
// run: --64 --steplimit 3G
// output: 7 violations
// A pointer keeps the bounds of its member array as a `void *` and as a variable argument.
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
struct user { int id; char name[8], city[16]; int age; } user;
static struct slot { void *data; } slot;
static void *name_of(void) { return user.name; }
static void clear(void *text) { ((char *)text)[8] = 0; }
static void clear_at(int index, ...) {
  va_list arguments;
  va_start(arguments, index);
  va_arg(arguments, char *)[index] = 0;
  va_end(arguments);
}
int main(void) {
  void *(*getter)(void) = name_of, (*setter)(void *) = clear;
  char *last = user.name + sizeof user.name + 1 - sizeof(char);
  slot.data = user.name;
  switch (getchar()) {
  case 'a': strcpy(slot.data, "123456789"); break;
  case 'b': memset(getter(), 0, 9); break;
  case 'c': setter(user.name); break;
  case 'd': clear_at(8, user.name); break;
  case 'e': *last = 0; break;
  case 'f': strcpy((char *)&user.name, "123456789"); break;
  case 'g': ((char *)slot.data)[-1] = 0; break;
  default: memset(&user.name, 0, sizeof user.name + sizeof user.city);
  }
}
