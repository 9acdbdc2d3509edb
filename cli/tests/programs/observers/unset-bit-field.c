// expect: FALSE
// run: --checks default,uninitialized --sample p --steplimit 200M
// output: the value comes from here
// output: To reproduce it
// output: 1 violated
// no-output: a test case
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct style { unsigned bold : 1, wide : 1; };

int main(void) {
  struct style *style = malloc(sizeof *style), copy;
  if (!style) return 1;
  style->bold = 1;
  if (getchar() != 'n') style->wide = 0;
  memcpy(&copy, style, sizeof copy);
  if (copy.bold) puts("bold");
  if (copy.wide) puts("wide");
}
