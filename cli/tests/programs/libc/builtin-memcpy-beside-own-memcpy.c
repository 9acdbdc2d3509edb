// expect: TRUE
// run: --function harness
// __builtin_memcpy has the prototype of memcpy, so 4 is converted to size_t. gcc with ASan and UBSan runs it cleanly.
#include <stddef.h>
void *memcpy(void *to, const void *from, size_t count) {
  for (size_t i = 0; i < count; i++) ((char *)to)[i] = ((const char *)from)[i];
  return to;
}
void harness(void) {
  char a[4], b[4] = {1, 2, 3, 4};
  __builtin_memcpy(a, b, 4);
}
