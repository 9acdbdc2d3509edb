// expect: TRUE
// output: and any number of idle ones
#include <stdlib.h>
struct port { unsigned char number; };
static unsigned char taken[4];
struct port *port_open(void) {
  unsigned char number = !taken[0] ? 0 : !taken[1] ? 1 : !taken[2] ? 2 : !taken[3] ? 3 : 4;
  struct port *p = number < 4 ? malloc(sizeof *p) : 0;
  if (p) taken[number] = 1, p->number = number;
  return p;
}
void port_close(struct port *p) { taken[p->number] = 0, free(p); }
