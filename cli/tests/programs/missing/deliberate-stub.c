// expect: FALSE
// run: --undefined-functions havoc
// run: --undefined-functions skip
// output: division-by-zero
// no-output: missing-code
#include "project.h"
int main(void) { return 100 / limit(); }
