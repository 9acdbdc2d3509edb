// expect: TRUE
// output: sink_put; then sink_close
#include <stdlib.h>
struct sink { char *cell; void (*shut)(struct sink *); };
static void release(struct sink *s) { free(s->cell); }
int sink_open(struct sink *s) { s->shut = release; return (s->cell = malloc(1)) ? 0 : -1; }
void sink_put(struct sink *s, char c) { *s->cell = c; }
void sink_close(struct sink *s) { s->shut(s); }
