// expect: FALSE
// run: --64 --steplimit 500M
// output: `strcpy(colon + 1, "none")`
// no-output: `*colon`
// no-output: `*slash`
// The result of `strchr` keeps the bounds of its member.
#include <stdio.h>
#include <string.h>
struct user { char name[8]; int is_admin; };
int main(void) {
  struct user user = {""};
  if (!fgets(user.name, sizeof user.name, stdin)) return 0;
  char *slash = strrchr(user.name, '/');
  if (slash) *slash = 0;
  char *colon = strchr(user.name, ':');
  if (!colon) return 0;
  *colon = '=';
  strcpy(colon + 1, "none");
}
