// expect: TRUE
// run: --64
// A function returns its argument, whose class has a tag, or a new node, whose class has none.
#include <stdio.h>
#include <stdlib.h>
enum kind { WORD = 1, COUNT, CHAIN };
struct term { enum kind kind; union { struct term *head; long count; const char *word; }; } *top;
static struct term *as_chain(struct term *t) {
  if (t->kind != CHAIN) {
    struct term *chain = calloc(1, sizeof *chain);
    if (!chain) exit(1);
    chain->kind = CHAIN;
    chain->head = t;
    return chain;
  }
  return t;
}
int main(void) {
  for (int c; (c = getchar()) != EOF;) {
    if (c == '+' && top) { top = as_chain(top); continue; }
    if (c == '!' && top && top->kind == WORD) puts(top->word);
    struct term *t = calloc(1, sizeof *t);
    if (!t) return 1;
    if (c == 'w') { t->kind = WORD; t->word = "w"; }
    else if (c == '(') { t->kind = CHAIN; t->head = top; }
    else { t->kind = COUNT; t->count = c * 1000L; }
    top = t;
  }
}
