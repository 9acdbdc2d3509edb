// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
#include <stdio.h>
void reach_error(void);
int main(void) {
  FILE *file = fopen("input", "r");
  if (file && fgetc(file) == 'x' && !fopen("/", "r")) reach_error();
}
