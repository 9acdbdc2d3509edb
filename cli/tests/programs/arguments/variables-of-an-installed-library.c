// expect: UNKNOWN
// run: --isystem include --steplimit 200M
// run: --isystem include --steplimit 200M -DHOOK
// output: unknown [division-by-zero]
#include <prompt.h>

static int is_shown;
static void note(void) { is_shown = 1; }

int main(void) {
#ifdef HOOK
  prompt_hook = note;
  prompt_show();
  return 1 / is_shown;
#else
  return 100 / prompt_version;
#endif
}
