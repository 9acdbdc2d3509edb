// expect: UNKNOWN
// run: --64 --steplimit 500M
// output: 3 open
#include <stdio.h>
static char board[2][3] = {"xo\n", "ox"}, names[3][4];
static int grid[3][4];
static void copy(char *to, const char *from) { while ((*to++ = *from++)) {} }
int main(void) {
  switch (getchar()) {
  case 'a': puts(board[0]); break;
  case 'b': copy(names[1], "12345"); break;
  case 'c': for (int i = 0; i < 12; i++) grid[0][i] = i;
  }
  return 0;
}
