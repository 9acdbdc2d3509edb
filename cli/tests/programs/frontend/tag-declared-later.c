// expect: TRUE
// A function does not see what is declared after it.
#include <assert.h>
extern int table[];
int main(void) {
  struct link { struct pair *to; };
  struct pair { char x, y; } pair = {1, 2};
  struct link link = {&pair};
  assert(link.to->y == 2);
  enum sign *pointer;
  enum sign { MINUS = -1 } sign = MINUS;
  pointer = &sign;
  assert(*pointer < 0);
  assert(_Generic(&table, int (*)[5]: 1, default: 0));
  assert(table[2] == 0);
}
struct pair { char y, x; };
enum sign { PLUS = 1 };
int table[3];
