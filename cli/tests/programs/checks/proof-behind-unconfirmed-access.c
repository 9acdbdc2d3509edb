// expect: UNKNOWN
// run: --verbose
// output: unknown [out-of-bounds-read] `pointer[index]`
// output: blocked [assertion]
// output: it may be cut off by the operation at proof-behind-unconfirmed-access.c:12:
#include <assert.h>
#include <time.h>
unsigned char input(void);
int table[4];
int main(void) {
  int index = clock() & 7, *pointer = table;
  int value = pointer[index];
  static unsigned char first, second;
  first = input();
  second = first ^ 0x55;
  assert((second ^ first) == 0x55);
  return value;
}
