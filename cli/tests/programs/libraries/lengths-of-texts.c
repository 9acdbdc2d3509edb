// expect: UNKNOWN
// run: --steplimit 1G
// output: 'sizes' has the lengths of the strings of 'words'
// The sum of unrelated sizes would wrap around.
#include <stdlib.h>
#include <string.h>
int concatenate(int count, const char **words, const size_t *sizes) {
  size_t total = 1, at = 0;
  for (int i = 0; i < count; i++) total += sizes[i];
  char *text = malloc(total);
  if (!text) return -1;
  for (int i = 0; i < count; at += sizes[i++]) memcpy(text + at, words[i], sizes[i]);
  text[at] = 0;
  free(text);
  return 0;
}
