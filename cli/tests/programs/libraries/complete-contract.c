// expect: FALSE
// output: out-of-bounds-read
#include <cpa.h>
static const int days[12] = {31};
int days_of(unsigned month) cpa_requires(1) { return days[month]; }
