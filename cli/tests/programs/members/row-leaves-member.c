// expect: FALSE
// run: --64 --steplimit 500M
// output: `strcpy(table.hosts[1], "local")`
// output: `row[4]`
// no-output: `memset(
// All rows of a member have the bounds of that member.
#include <stdio.h>
#include <string.h>
struct table { int count; char hosts[2][4]; int is_locked; };
int main(void) {
  struct table table;
  memset(table.hosts[0], 0, sizeof table.hosts);
  char *row = table.hosts[1];
  if (getchar() == 'c') strcpy(table.hosts[1], "local");
  else row[4] = 0;
}
