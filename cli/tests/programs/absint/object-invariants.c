// expect: TRUE
// run: --64 --dump invariants
// output: vector->items ? 4 * vector->capacity <= cpa_bytes_left(vector->items) : vector->capacity <= 0
// output: vector->length <= vector->capacity
#include <stdio.h>
#include <stdlib.h>
struct vector { int *items; size_t length, capacity; };
static void push(struct vector *vector, int item) {
  if (vector->length == vector->capacity) {
    if (vector->capacity > 1000000) exit(1);
    size_t capacity = 2 * vector->capacity + 4;
    int *items = realloc(vector->items, capacity * sizeof *items);
    if (!items) exit(1);
    vector->items = items;
    vector->capacity = capacity;
  }
  vector->items[vector->length++] = item;
}
int main(void) {
  struct vector *vector = calloc(1, sizeof *vector);
  if (!vector) return 1;
  for (int c; (c = getchar()) != EOF;) push(vector, c);
  for (size_t i = 0; i < vector->length; i++) putchar(vector->items[i]);
  return 0;
}
