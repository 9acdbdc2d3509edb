// expect: TRUE
// run: --32
// run: --64
#include <assert.h>
struct a { char c, d; } __attribute__((aligned(sizeof(long))));
struct b { char c; char d __attribute__((aligned(2 * __alignof__(int)))); };
char plain, page[8] __attribute__((aligned(256)));
int main(void) {
  _Alignas(32) char local[4];
  assert(sizeof(struct a) == sizeof(long) && sizeof(struct b) == 16);
  assert(__alignof__(plain) == 1 && __alignof__(page) == 256 && __alignof__(plain + 1) == 4);
  assert((unsigned long)page % 256 == 0 && (unsigned long)local % 32 == 0);
}
