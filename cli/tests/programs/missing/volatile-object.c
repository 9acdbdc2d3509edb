// expect: FALSE
// output: division-by-zero
#include "project.h"
int main(void) { return 100 / status_register; }
