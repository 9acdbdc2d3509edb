// expect: FALSE
// run: --vary count_names
// output: 1 violation:
// output: out-of-bounds write in `starts[count++]`
// The test passes. A text with a second comma overruns the array, and no other text fails its assertion.
#include <assert.h>

static int count_names(const char *list) {
  const char *starts[2] = {list};
  int count = 1;
  for (; *list; list++)
    if (*list == ',') starts[count++] = list + 1;
  return count;
}

int main(void) { assert(count_names(("a,bc")) == 2); }
