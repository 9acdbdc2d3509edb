// expect: FALSE
// run: --64 --steplimit 500M
// output: `strcpy(field, "overlong")`
// output: `(kind == 2 ? user.name : user.mail)[8]`
// no-output: `strcpy(other, "overlong")`
// Each arm of a conditional expression keeps the bounds of its member.
#include <stdio.h>
#include <string.h>
struct user { char name[8], mail[12]; int is_admin; };
int main(void) {
  struct user user = {"", ""};
  char spare[16];
  int kind = getchar();
  char *other = kind == 3 ? user.mail + 2 : kind == 4 ? spare : NULL;
  if (other) strcpy(other, "overlong");
  char *field = kind == 1 ? user.name : user.mail;
  strcpy(field, "overlong");
  (kind == 2 ? user.name : user.mail)[8] = 0;
}
