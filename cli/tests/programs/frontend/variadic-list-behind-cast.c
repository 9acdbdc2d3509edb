// expect: TRUE
// run: --64
// CIL prints the decay of a `va_list` as a cast of its address, and may declare the list as an array of one list.
#include <assert.h>
struct __va_list_tag;
typedef struct __va_list_tag __va_list_tag;
static int plain(int count, ...) {
  __builtin_va_list list;
  __builtin_va_start((__va_list_tag *)&list, count);
  __builtin_va_list copy;
  __builtin_va_copy((__va_list_tag *)&copy, (__va_list_tag *)&list);
  int value = __builtin_va_arg(copy, int);
  __builtin_va_end((__va_list_tag *)&list);
  return value;
}
static int in_array(int count, ...) {
  __builtin_va_list lists[1];
  __builtin_va_start((__va_list_tag *)&lists, count);
  int value = __builtin_va_arg(lists[0], int);
  __builtin_va_end((__va_list_tag *)&lists);
  return value;
}
int main(void) { assert(plain(1, 4) + in_array(1, 8) == 12); }
