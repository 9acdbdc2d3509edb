// expect: FALSE
#include <stdio.h>
static int seen[10];
int main(void) {
  char block[2];
  int first = getchar();
  if (first < '0' || first > '9') return 0;
  ungetc(first, stdin);
  if (fread(block, 1, 2, stdin) == 2) seen[block[0] - '0' + (block[1] == '+')] = 1;
}
