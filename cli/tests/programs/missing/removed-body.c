// expect: FALSE
// run: --remove-function-body limit
// output: division-by-zero
// no-output: missing-code
#include "project.h"
int limit(void) { return 5; }
int main(void) { return 100 / limit(); }
