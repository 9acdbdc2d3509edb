// expect: FALSE
// run: --function subscript -fstrict-flex-arrays=2
// run: --function library -fstrict-flex-arrays=2
// output: error[out-of-bounds-write]
#include <stdlib.h>
#include <string.h>
struct packet { int size; char data[1]; };
void subscript(void) { struct packet *p = malloc(16); if (p) p->data[1] = 0; }
void library(void) { struct packet *p = malloc(16); if (p) memset(p->data, 0, 2); }
