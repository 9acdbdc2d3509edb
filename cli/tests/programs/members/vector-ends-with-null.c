// expect: TRUE
// run: --64 --preset absint --self-check
// A null pointer bounds the scan of a vector, also after the vector has been stored.
#include <stdio.h>
#include <stdlib.h>
char **words;
int main(void) {
  int count = getchar();
  if (count < 0 || !(words = malloc((count + 1) * sizeof *words))) return 1;
  for (int i = 0; i < count; i++) words[i] = "word";
  words[count] = NULL;
  for (char **word = words; *word; word++) putchar('.');
}
