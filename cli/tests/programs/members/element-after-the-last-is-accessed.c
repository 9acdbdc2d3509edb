// expect: FALSE
// run: --64 --steplimit 3G
// output: 3 violations
// Each case accesses an array in the element that follows the last one of `users`.
#include <stdio.h>
struct user { char name[8]; int age; };
struct table { int count; struct user users[2]; char secret[16]; } table;
int main(void) {
  int count = 2;
  struct user *end = table.users + count;
  switch (getchar()) {
  case 'a': end->name[0] = 0; break;
  case 'b': return end->name[1];
  case 'c': (table.users + count)->name[0] = 0; break;
  }
  return 0;
}
