// expect: FALSE
// output: These calls lead to it:
// output: stack_init(&s);
// output: for (int times = 0; times < 4; times++) {
// output: stack_push(&s, 0);
// no-output: stack_depth(&s);
struct stack { int depth, items[3]; };
void stack_init(struct stack *s) { s->depth = 0; }
int stack_depth(const struct stack *s) { return s->depth; }
void stack_push(struct stack *s, int item) { if (s->depth <= 3) s->items[s->depth++] = item; }
