// expect: TRUE
#include <stdlib.h>
void *make(void);
void show(const void *pointer);
int main(void) {
  char *block = malloc(4);
  show(block);
  if (block) show(block + 4);
  show(make());
  show((void *)-1);
  free(block);
}
