// expect: FALSE
// run: --checks cleanup
// output: unfreed-memory
#include <stdlib.h>
void *last;
int main(void) { last = malloc(8); }
