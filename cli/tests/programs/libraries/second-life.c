// expect: FALSE
// output: any number of objects, one after another
// output: double-free
#include <stdlib.h>
struct pen { int ink; };
static char *palette;
void pen_init(struct pen *pen) { pen->ink = 0; if (!palette) palette = malloc(8); }
void pen_destroy(struct pen *pen) { pen->ink = 0; free(palette); }
