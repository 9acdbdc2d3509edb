// expect: UNKNOWN
// run: --64 --preset absint
// output: `top` is between 0 and 199: 5 lines
// output: for the overflow of a counter: 1 line
// The line that also needs `other` is not credited to `top`.
#include <stdio.h>
int stack[200], top, other, steps;
int main(void) {
  for (int c; (c = getchar()) != EOF;) {
    if (c == 0) top = getchar(), other = getchar();
    if (c == 1) stack[top] = 1;
    if (c == 2) stack[top] = 2;
    if (c == 3) stack[top] = 3;
    if (c == 4) stack[top] = 4;
    if (c == 5) stack[top] = 5;
    if (c == 6) stack[top] = stack[other];
    steps++;
  }
}
