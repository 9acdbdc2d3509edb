// expect: FALSE
// output: error[stack-overflow]
#include <stdio.h>

static int group(unsigned char depth) { return getchar() == '(' && group(depth + 1); }

int main(void) { return group(0); }
