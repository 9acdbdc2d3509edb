// expect: UNKNOWN
// run: --isystem include --steplimit 200M -DOBJECT=prompt_margins
// run: --isystem include --steplimit 200M -DOBJECT=prompt_widths
// run: --isystem include --steplimit 200M -DOBJECT=version
// output: value that its library gives
#include <prompt.h>

int main(void) {
  int *version = &prompt_version;
  return 100 / OBJECT[0];
}
