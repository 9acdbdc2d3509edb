// expect: TRUE
// output: protocol: one 'struct word': word_init; then any sequence of word_first, word_same; then word_free
// no-output: not called
#include <stdlib.h>
struct word { char *letters; };
int word_init(struct word *w) { return (w->letters = calloc(4, 1)) ? 0 : -1; }
char word_first(struct word w) { return w.letters[0]; }
int word_same(struct word a, struct word b) { return a.letters[3] == b.letters[3]; }
void word_free(struct word *w) { free(w->letters); w->letters = NULL; }
