// expect: FALSE
// output: free
#include <stdlib.h>
static void release(int **p) { free(*p); }
static int *make(void) { [[gnu::cleanup(release)]] int *p = malloc(sizeof *p); return p; }
int main(void) { int *p = make(); if (p) *p = 1; }
