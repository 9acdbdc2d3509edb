// expect: TRUE
// run: --checks default,leaks
// run: --checks default,leaks --preset bmc-sat
#include <stdio.h>

static FILE *journal;

int main(void) { journal = fopen("journal", "a"); }
