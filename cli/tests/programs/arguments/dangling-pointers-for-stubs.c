// expect: FALSE
// output: 3 violations
// output: use-after-scope
// output: the call is given a pointer to
#include <stdlib.h>
int choice(void);
void show(const int *number);
_Noreturn void give_up(const int *number);
int main(void) {
  int *block = malloc(sizeof *block), *local;
  free(block);
  {
    int number = 1;
    local = &number;
  }
  if (choice()) show(block);
  else if (choice()) show(local);
  else give_up(block);
}
