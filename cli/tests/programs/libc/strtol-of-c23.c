// expect: TRUE
#include <assert.h>
long strtol(const char *, char **, int) __asm__("__isoc23_strtol");
int main(void) { assert(strtol("0b11", 0, 0) == 3); }
