// expect: UNKNOWN
// run: --64 --sample program --steplimit 300M
// output: Tested:
// A pointer to a whole structure has the address of its first member, which was passed or stored before.
#include <stdlib.h>
#include <string.h>
struct record { char key[4]; int value; } records[2] = {{"b", 1}, {"a", 2}};
struct cursor { char *next; };
struct view { char *start; };
static int are_same(const void *one, const void *other) { return one == other; }
static int compare(const void *one, const void *other) { return memcmp(one, other, sizeof *records); }
int main(void) {
  int (*test)(const void *, const void *) = are_same;
  char *key = records[0].key;
  test(key, "x");
  qsort(records, 2, sizeof *records, compare);

  struct cursor cursor = {key};
  struct view view = {(char *)records};
  cursor.next[0] = 0;
  memcpy(&cursor, &view, sizeof cursor);
  memset(cursor.next, 0, sizeof *records);
  return 0;
}
