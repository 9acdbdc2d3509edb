// expect: UNKNOWN
// run: -ffinite-math-only --steplimit 600M
// output: a floating-point result under -ffast-math
#include <assert.h>
#include <math.h>
struct sample { float value; } samples[2] = {{NAN}};
static int is_missing(struct sample *sample) { return isnan(sample->value); }
int main(void) { assert(is_missing(samples)); }
