// expect: UNKNOWN
// output: not called word_drop, word_give: it takes a 'struct word' by value
// A copy shares its buffer with the object, which the destructor would free again.
#include <stdlib.h>
struct word { char *letters; };
int word_init(struct word *w) { return (w->letters = calloc(4, 1)) ? 0 : -1; }
void word_drop(struct word w) { free(w.letters); }
static void (*hook)(void *) = free;
void word_give(struct word w) { hook(w.letters); }
void word_free(struct word *w) { free(w->letters); w->letters = NULL; }
