// expect: UNKNOWN
// run: --preset absint --verbose -D_DEFAULT_SOURCE --steplimit 1G
// output: unknown [null-dereference] `user->pw_dir[0]`
// no-output: unknown [null-dereference] `user->pw_name[0]`
// For the line `+` in /etc/passwd, glibc gives only a name.
#include <pwd.h>
int main(void) {
  struct passwd *user = getpwent();
  if (!user || user->pw_name[0] == '-') return 0;
  return user->pw_dir[0];
}
