// expect: FALSE
// output: printf '7' > ../input
#include <stdio.h>
int main(void) {
  int number;
  return scanf("%d", &number) == 1 ? 1 / (number - 7) : 0;
}
