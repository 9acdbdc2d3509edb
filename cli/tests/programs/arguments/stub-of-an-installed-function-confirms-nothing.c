// expect: UNKNOWN
// run: --isystem include --steplimit 1G --confirm
// output: only a stub for 'prompt_clear'
#include <prompt.h>

int main(void) {
  char byte = 1;
  prompt_clear(&byte);
  return 100 / (1 - byte);
}
