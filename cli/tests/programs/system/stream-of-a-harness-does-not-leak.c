// expect: TRUE
// run: --checks default,leaks --function next
#include <stdio.h>

int next(FILE *const input) { return getc(input); }
