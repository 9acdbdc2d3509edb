// expect: FALSE
// no-output: as learnt from runs
// The destructor crashes exactly when `lamp_is_on` is true, which is a bug and no precondition.
#include <stdlib.h>
struct lamp { char *cells; int on; char marks[1]; int serial; };
int lamp_init(struct lamp *l) { l->on = 0; return (l->cells = malloc(1)) ? 0 : -1; }
int lamp_is_on(struct lamp *l) { return l->on; }
void lamp_switch(struct lamp *l) { l->on = 1; }
void lamp_free(struct lamp *l) { l->marks[l->on] = 0; free(l->cells); l->cells = NULL; }
