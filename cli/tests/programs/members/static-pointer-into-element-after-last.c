// expect: UNKNOWN
// run: --64 --steplimit 1G
// output: unknown [out-of-bounds-pointer] `table.users[3]`
// The copy fits a `name`, but overwrites `secret`.
#include <string.h>
struct user { char name[6]; int id; };
struct { struct user users[3]; long secret; } table;
static char *spare = table.users[3].name;
int main(void) {
  strcpy(spare, "guest");
  return table.secret != 0;
}
