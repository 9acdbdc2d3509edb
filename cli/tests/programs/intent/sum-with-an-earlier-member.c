// expect: UNKNOWN
// run: --64 --steplimit 300M
// output: 1 open
// The length has the size of the member before the name, so it does not show that the copy is meant to reach the next one.
#include <string.h>
struct account { int id; char name[8]; int is_admin; } account;
int main(void) {
  char input[32] = "";
  memcpy(account.name, input, sizeof account.name + sizeof account.id);
  return account.is_admin;
}
