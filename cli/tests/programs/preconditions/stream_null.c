// expect: FALSE
#include <stdio.h>
int main(void) {
  FILE *f = fopen("x", "r");
  fclose(f);
}
