// expect: TRUE
// run: --64
#include <stdio.h>
#include <unistd.h>
void reach_error(void);
int main(void) {
  char b[4];
  int c = putchar('x');
  if (c != 'x' && c != EOF) reach_error();
  if (fwrite("ab", 1, 2, stdout) > 2 || fflush(stdout) > 0) reach_error();
  if (fread(b, 0, 4, stdin) || scanf(" ") || optind != 1 || stdout == stderr) reach_error();
}
