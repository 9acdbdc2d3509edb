// expect: TRUE
// output: the invariant of 'struct wheel' is checked
// output: Public functions: 3 proved
// A function without an object moves the driver's loop out of `main`.
#include <cpa.h>

struct wheel { unsigned at; char spokes[12]; };
cpa_type_invariant(struct wheel, w, w->at < 12)

void wheel_init(struct wheel *w) { w->at = 0; }
void wheel_turn(struct wheel *w) { w->spokes[w->at] = 1; w->at = (w->at + 1) % 12; }
int wheel_version(void) { return 1; }
