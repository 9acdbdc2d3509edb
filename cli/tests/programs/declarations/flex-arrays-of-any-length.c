// expect: TRUE
// run: --function subscript -fstrict-flex-arrays=0
// run: --function library -fno-strict-flex-arrays
#include <stdlib.h>
#include <string.h>
struct entry { int size; char name[4]; };
void subscript(void) { struct entry *p = malloc(16); if (p) p->name[11] = 0; }
void library(void) { struct entry *p = malloc(16); if (p) strcpy(p->name, "a long name"); }
