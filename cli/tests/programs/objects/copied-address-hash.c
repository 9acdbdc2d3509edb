// expect: UNKNOWN
// run: --64
// output: bits of an address
#include <string.h>
void reach_error(void);
struct entry { int key; int *value; };
static void copy(void *to, const void *from, size_t size) { memmove(to, from, size); }
int main(void) {
  int a;
  struct entry first = {7, &a}, second;
  unsigned char bytes[8];
  unsigned hash = 17;
  memcpy(&second, &first, sizeof first);
  copy(bytes, &second.value, 8);
  for (int i = 0; i < 8; i++) hash = hash * 31 + bytes[i];
  if (hash == 5) reach_error();
}
