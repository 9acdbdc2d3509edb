// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
// output: whatever the seed
#include <stdlib.h>
#include <time.h>
void reach_error(void);
int main(void) {
  srand(time(0));
  if (rand() % 6 == 5) reach_error();
}
