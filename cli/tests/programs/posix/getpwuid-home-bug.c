// expect: FALSE
#include <pwd.h>
#include <string.h>
#include <unistd.h>
int main(void) {
  char home[16];
  struct passwd *user = getpwuid(getuid());
  if (user) strcpy(home, user->pw_dir);
}
