// expect: FALSE
#include <stdlib.h>
int main(void) { free(aligned_alloc(16, 24)); }
