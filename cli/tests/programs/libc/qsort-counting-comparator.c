// expect: TRUE
#include <stdlib.h>
static unsigned calls;
static int compare(const void *a, const void *b) {
  calls++;
  return (*(const int *)a > *(const int *)b) - (*(const int *)a < *(const int *)b);
}
int main(void) {
  int numbers[] = {3, 1, 2}, key = 2;
  qsort(numbers, 3, sizeof *numbers, compare);
  int *found = bsearch(&key, numbers, 3, sizeof *numbers, compare);
  return found ? *found : 0;
}
