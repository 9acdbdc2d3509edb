// expect: TRUE
#include <stdlib.h>
int main(void) { return setenv("N", "5", 1) ? 0 : 10 / atoi(getenv("N")); }
