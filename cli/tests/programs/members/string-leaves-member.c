// expect: FALSE
// run: --64 --steplimit 1G
// output: `strlen(user.name)`
// output: `printf("%s", user.name)`
// no-output: %.8s
// The library may not look for a terminator beyond the member array, although the next member starts with a zero.
#include <stdio.h>
#include <string.h>
struct user { char name[8]; int age; } user;
int main(void) {
  memcpy(user.name, "abcdefgh", 8);
  printf("%.8s", user.name);
  if (getchar() == 'l') return strlen(user.name);
  printf("%s", user.name);
}
