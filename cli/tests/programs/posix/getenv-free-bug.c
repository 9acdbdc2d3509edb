// expect: FALSE
#include <stdlib.h>
int main(void) { free(getenv("HOME")); }
