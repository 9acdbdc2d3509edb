// expect: TRUE
#include <assert.h>
struct port { int state, data[4]; };
extern struct port one, two;
extern int flag, left[16], right[16];
static void clear(int *begin, int *end) {
  while (begin < end) *begin++ = 0;
}
static int number(struct port *port) { return port == &one ? 1 : 2; }
int main(void) {
  clear(left, left + 16);
  clear(right, right + 16);
  clear(&flag, &flag + 1);
  assert(number(&one) + number(&two) == 3);
}
