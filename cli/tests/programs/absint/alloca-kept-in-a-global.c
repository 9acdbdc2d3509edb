// expect: FALSE
// output: use-after-scope
// A block of `alloca` ends with its function, whichever variable has received it.
#include <stdlib.h>

static char *prompt;
static void set_prompt(void) {
  prompt = alloca(32);
  prompt[0] = '>';
}
int main(void) {
  set_prompt();
  return prompt[0];
}
