// expect: FALSE
// output: env -u HOME ./program
#include <stdlib.h>
int main(void) { return *getenv("HOME"); }
