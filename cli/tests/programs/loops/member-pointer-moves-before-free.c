// expect: FALSE
// run: --preset bmc-la
// Memory abstraction havocs the member as a number, which must not pass the check of free.
#include <stdlib.h>
struct cursor { char *next; int count; };
int table[100];
int main(void) {
  struct cursor cursor;
  cursor.next = malloc(400);
  if (!cursor.next) return 0;
  for (unsigned i = 0; i < 100; i++) {
    table[i] = 0;
    cursor.next++;
  }
  free(cursor.next);
  return table[0];
}
