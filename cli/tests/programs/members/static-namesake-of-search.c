// expect: TRUE
// run: --64
// The program's own `strpbrk` does not return a pointer into its argument.
static char *strpbrk(const char *text, const char *set) {
  static char buffer[64];
  return buffer;
}
struct user { char name[4]; int age; } user;
int main(void) {
  char *found = strpbrk(user.name, "a");
  found[20] = 1;
}
