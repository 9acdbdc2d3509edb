// expect: FALSE
// output: invalid argument of a library function
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
static const char *const formats[] = {"no %s\n", "%s\n", "bad %s in %s\n"};
int main(void) { printf(formats[(unsigned)getchar() % 3], "input"); }
