// expect: UNKNOWN
// run: --64 --sample program --steplimit 500M
// output: 4 open
// The address of a member of the element after the last one may serve as an end, but an access through it is a fault.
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
  case 'd': strcpy(end->name, "nobody"); break;
  case 'e': set(&table.users[count - 1].age); break;
  }
  return 0;
}
