// expect: UNKNOWN
// run: --64 --steplimit 1G
// output: unknown [out-of-bounds-write] `front[6]`
// Valid C: after the swap, `front` points to the whole structure, at the address that it had before.
#include <stddef.h>
struct user { char name[4], city[8]; } user;
char *front, *back;
static void swap(void *one, void *other, size_t size) {
  for (unsigned char *a = one, *b = other; size--; a++, b++) {
    unsigned char byte = *a;
    *a = *b;
    *b = byte;
  }
}
int main(void) {
  front = user.name;
  back = (char *)&user;
  swap(&front, &back, sizeof front);
  front[6] = 1;
  return 0;
}
