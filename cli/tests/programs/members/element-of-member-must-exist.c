// expect: FALSE
// run: --64 --steplimit 3G
// output: 6 violations
// Each case selects a member of the element that follows the last one of `users`.
#include <stdio.h>
#include <string.h>
struct user { char name[8]; int age; };
struct table { int count; struct user users[2]; char secret[16]; } table;
static void set(int *number) { *number = 7; }
int main(void) {
  int count = 2;
  struct user *end = table.users + count;
  switch (getchar()) {
  case 'a': set(&table.users[count].age); break;
  case 'b': set(&end->age); break;
  case 'c': set(&end[0].age); break;
  case 'd': end->name[0] = 0; break;
  case 'e': strcpy(end->name, "nobody"); break;
  case 'f': (table.users + count)->name[0] = 0; break;
  }
  return 0;
}
