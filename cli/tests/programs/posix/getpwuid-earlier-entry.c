// expect: UNKNOWN
// run: --preset bmc
// output: outlasts the next search
#include <pwd.h>
#include <stdio.h>
int main(void) {
  struct passwd *user = getpwuid(0);
  if (!user) return 1;
  char *home = user->pw_dir;
  getpwuid(1);
  return home[0];
}
