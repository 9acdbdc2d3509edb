// expect: FALSE
// output: macros.c:14:37
// output:  ^^^^^^^^ index 8 is outside an array of 8 elements
// output: `table` is declared here
// output: n = input() = 8
// output: p == NULL   &&   n == SIZE
#include <stdlib.h>
#define SIZE 8
int input(void);
int table[SIZE];
int main(void) {
  int n = input();
  int *p = NULL;
  if (p == NULL   &&   n == SIZE)   table[n] = SIZE;
}
