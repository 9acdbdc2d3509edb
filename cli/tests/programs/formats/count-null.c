// expect: FALSE
// output: null pointer
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
int main(void) { printf("abc%n", (int *)0); }
