// expect: TRUE
// run: --64
// output: Assumed: 'strcmp'
#include <string.h>
void reach_error(void);
int main(void) {
  if (strcmp("a", "c") != -strcmp("c", "a")) reach_error();
}
