// expect: TRUE
// Not everything that can be folded is an integer constant expression.
#include <assert.h>
#define IS_CONSTANT(x) (sizeof(int) == sizeof *(1 ? (void *)((long)(x) * 0) : (int *)1))
#define OFFSET ((unsigned long)&((struct pair *)0)->second)
struct pair { int first, second; unsigned bits : 3; } pair;
char global[OFFSET];
int main(void) {
  int v = 1, i = 0, *p = &v;
  assert(IS_CONSTANT(3) && IS_CONSTANT(sizeof v) && IS_CONSTANT((int)1.5));
  assert(IS_CONSTANT(1 ? 2 : (3, 4)) && IS_CONSTANT(__builtin_constant_p(v) ? v : 2));
  assert(!IS_CONSTANT(v) && !IS_CONSTANT(0 && v) && !IS_CONSTANT(1 ? 2 : v));
  assert(!IS_CONSTANT((0, 1)) && !IS_CONSTANT(1.0 > 0) && !IS_CONSTANT(OFFSET));
  assert(sizeof *(1 ? (const void *)0 : p) == 1 && sizeof *(1 ? (void *)(void *)0 : p) == 1);
  assert((char *)((v ? p : (const void *)0) + 1) == (char *)p + 1);
  int comma[2][(1, 3)], arm[2][1 ? 3 : v];
  (void)sizeof comma[i++];
  (void)sizeof arm[i++];
  assert(i == 2);
  char local[OFFSET];
  struct { char member[OFFSET]; } record;
  assert(sizeof global == 4 && sizeof local == 4 && sizeof record == 4);
  assert(sizeof(pair.bits + 0) == sizeof(int));
  assert(__builtin_choose_expr(__builtin_constant_p("a"), 1, 0) && !__builtin_constant_p(v * 2 + i));
}
