// expect: FALSE
// run: --steplimit 1G --stop-on-fail
// output: out-of-bounds-write
// output: sizes[measured] = words ? strlen(words[measured]) : 0;
#include <string.h>
static char last[4];
void keep_last(int count, const char **words, const size_t *sizes) {
  for (int i = 0; i < count; i++)
    if (sizes[i] <= 5) memcpy(last, words[i], sizes[i]);
}
