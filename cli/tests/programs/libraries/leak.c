// expect: FALSE
// run: --checks leaks --stop-on-fail
// output: box_fill(&box);
// output: box_destroy(&box);
#include <stdlib.h>
struct box { int *item; };
struct box box_make(void) { return (struct box){NULL}; }
void box_fill(struct box *box) { box->item = malloc(sizeof *box->item); }
void box_destroy(struct box *box) { free(box->item); }
