// expect: FALSE
// run: --64 --confirm
// output: sanitizers miss an access that leaves a member array but not its structure
#include <string.h>
struct user { int id; char name[8], city[16]; int age; } user;
void *name = user.name;
int main(void) { memset(name, 0, 9); }
