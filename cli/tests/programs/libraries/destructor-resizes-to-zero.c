// expect: TRUE
// output: any sequence of text_first; then text_destroy
#include <stdlib.h>
struct text { void *(*allocator)(void *context, void *block, size_t size); char first; };
static void *resize(void *context, void *block, size_t size) {
  if (size == 0) free(block);
  return size == 0 ? NULL : realloc(block, size);
}
struct text *text_new(void) {
  struct text *t = resize(NULL, NULL, sizeof *t);
  if (t) *t = (struct text){resize, 'a'};
  return t;
}
char text_first(struct text *t) { return t->first; }
void text_destroy(struct text **t) { (*t)->allocator(NULL, *t, 0); *t = NULL; }
