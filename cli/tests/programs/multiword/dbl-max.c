// expect: TRUE
// run: --64
#include <float.h>
void reach_error(void);
int main(void) { double d = 1; if (d >= DBL_MAX || d + DBL_EPSILON == d) reach_error(); return 0; }
