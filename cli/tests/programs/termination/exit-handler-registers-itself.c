// expect: UNKNOWN
// run: --checks termination --steplimit 600M --checks default
// output: a loop or recursion is not shown to end
// no-output: ends, as
#include <stdlib.h>
static void again(void) { atexit(again); }
int main(void) { atexit(again); }
