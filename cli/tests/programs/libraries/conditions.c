// expect: UNKNOWN
// output: calls of stack_push: 's->depth < 3' holds, as asserted
// output: does `stack_pop` require `!stack_empty(s)`?
// output: cpa_requires(0 <= i && i < stack_size(s));
#include <assert.h>
struct stack { int depth, items[3]; };
void stack_init(struct stack *s) { *s = (struct stack){0}; }
int stack_empty(const struct stack *s) { return s->depth == 0; }
int stack_size(const struct stack *s) { return s->depth; }
void stack_push(struct stack *s, int item) {
  int depth = s->depth;
  assert(s);
  assert(depth < 3);
  s->items[s->depth++] = item;
}
int stack_pop(struct stack *s) { return s->items[--s->depth]; }
int stack_at(const struct stack *s, int i) { return s->items[i]; }
