// Searches an array of any length without undefined behaviour.
#include <stdlib.h>

int nondet_int(void);

static int search(const int *items, int count, int key) {
  int low = 0, high = count - 1;
  while (low <= high) {
    int middle = low + (high - low) / 2;
    if (items[middle] == key) return middle;
    if (items[middle] < key) low = middle + 1;
    else high = middle - 1;
  }
  return -1;
}

int main(void) {
  int count = nondet_int();
  int *items = count > 0 ? calloc(count, sizeof *items) : NULL;
  if (!items) return 1;
  for (int i = 0; i < count; i++) items[i] = nondet_int();

  int found = search(items, count, nondet_int());
  if (found >= 0) items[found] = 0;
  free(items);
}
