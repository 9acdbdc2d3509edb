// expect: TRUE
// POSIX: a result other than null is a valid struct passwd with strings; clean under ASan.
#include <pwd.h>
#include <stdio.h>
int main(void) {
  struct passwd *user = getpwnam("nobody");
  if (!user) return 1;
  printf("%u %s\n", (unsigned)user->pw_uid, user->pw_dir);
  return 0;
}
