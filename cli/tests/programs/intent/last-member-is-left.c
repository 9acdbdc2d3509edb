// expect: FALSE
// run: --64 --steplimit 3G
// output: 4 violations
// A last member does not start earlier, and does not reach into the next element.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
struct text { int length; char data[4]; };
struct user { int id; char name[8]; };
static void copy(char *to, const char *from) { strcpy(to, from); }
int main(void) {
  struct text *text = calloc(1, sizeof *text + 8);
  struct user *users = calloc(2, sizeof *users);
  int before = -1, eight = 8;
  if (!text || !users) return 1;
  switch (getchar()) {
  case 'a': return text->data[before];
  case 'b': return text->data[eight + 4];
  case 'c': return users->name[eight];
  case 'd': copy(users->name, "0123456789");
  }
  return users[1].id;
}
