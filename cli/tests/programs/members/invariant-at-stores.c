// expect: UNKNOWN
// run: --64 --preset absint
// output: 2 open
// output: [assertion] `top++`
// output: [assertion] `list->count = getchar()`
// The stores are open in place of the uses. The relation is checked after the second of its stores.
#include <cpa.h>
#include <stdio.h>
int stack[200], top;
struct list { int count, size; } lists;
cpa_global_invariant(0 <= top && top < 200)
cpa_type_invariant(struct list, l, 0 <= l->count && l->count < 50 && l->count <= l->size)
static void resize(struct list *list) {
  list->count = getchar();
  list->size = 50;
}
static void step(int c) {
  if (c == 1) stack[top++] = c;
  if (c == 2) resize(&lists);
  putchar(stack[top]);
  putchar(stack[lists.count]);
}
int main(void) {
  for (int c; (c = getchar()) != EOF;) step(c);
}
