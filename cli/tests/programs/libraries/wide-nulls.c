// expect: UNKNOWN
// run: --steplimit 1G
// output: does `digit` require `error != 0`?
// output: does `initial` require `user->name != 0`?
// output: does `cell_get` require `cell != 0`?
#include <stdlib.h>
struct user { const char *name; int is_known; };
struct cell { int value; };
int digit(const char *text, int *error) {
  if (error) *error = 0;
  if (*text != '0') *error = 1;
  return 0;
}
int initial(const struct user *user) { return user->name && user->is_known ? 1 : user->name[0]; }
struct cell *cell_new(void) { return calloc(1, sizeof(struct cell)); }
int cell_get(struct cell *cell) { int value = cell->value; return cell ? value : -1; }
void cell_free(struct cell *cell) { free(cell); }
