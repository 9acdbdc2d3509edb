// expect: TRUE
// output: any sequence of sink_put; then sink_close
// Only a run shows that `sink_close` frees something.
#include <stdlib.h>
struct sink { char *cell; const struct methods *methods; };
struct methods { void (*shut)(struct sink *); };
static void shut(struct sink *s) { free(s->cell); }
static const struct methods methods = {shut};
int sink_open(struct sink *s) { s->methods = &methods; return (s->cell = malloc(1)) ? 0 : -1; }
void sink_put(struct sink *s, char c) { *s->cell = c; }
void sink_close(struct sink *s) { s->methods->shut(s); s->cell = NULL; }
