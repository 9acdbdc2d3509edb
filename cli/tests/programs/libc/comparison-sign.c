// expect: TRUE
// run: --64
// no-output: Assumed:
#include <ctype.h>
#include <string.h>
void reach_error(void);
int main(void) {
  if (strcmp("a", "c") >= 0 || !isalpha('a')) reach_error();
}
