// expect: FALSE
// run: --64 --function harness --checks default,leaks --no-malloc-may-fail
#include <stdlib.h>
struct text { char *bytes; };
static void text_delete(struct text *t) { free(t->bytes); }
void harness(void) {
  struct text *t = malloc(sizeof *t);
  t->bytes = malloc(3);
  text_delete(t);
}
