// expect: TRUE
// run: --64
// In either order of the arguments, the copy fits into the member that the first argument has selected.
#include <string.h>
struct user { int id; char name[8], city[8]; } users[2];
int current;
static const char *next(void) { current++; return "x"; }
int main(void) { strcpy(users[current].name + 1, next()); }
