// expect: FALSE
// output: write-to-constant
#include <stddef.h>
#include <sys/mman.h>
int main(void) {
  char *text = mmap(NULL, 10, PROT_READ, MAP_PRIVATE, 0, 0);
  if (text != MAP_FAILED) text[9] = 0;
}
