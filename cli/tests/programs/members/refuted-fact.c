// expect: FALSE
// run: --64 --sample=program --steplimit 1G
// no-output: `top` is between
// A run refutes the fact that would close the other lines.
#include <stdio.h>
#include <unistd.h>
int stack[200], top;
int main(void) {
  for (int c; (c = getchar()) != EOF;) {
    if (c == 0) top = getchar();
    if (c == 1) stack[top] = 1;
    if (getpgrp() == 90002) stack[top] = 2;
    if (getpgrp() == 90003) stack[top] = 3;
    if (getpgrp() == 90004) stack[top] = 4;
    if (getpgrp() == 90005) stack[top] = 5;
    if (getpgrp() == 90006) stack[top] = 6;
    if (getpgrp() == 90007) stack[top] = 7;
    if (getpgrp() == 90008) stack[top] = 8;
    if (getpgrp() == 90009) stack[top] = 9;
  }
}
