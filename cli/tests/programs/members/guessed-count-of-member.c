// expect: TRUE
// run: --64 --preset absint
// Only the loop suggests that `items` is counted by `count`, since the allocation does not mention the count.
#include <stdio.h>
#include <stdlib.h>
struct list { int *items; int count; struct list *next; } *lists;
static void add(int count, int bytes) {
  struct list *list = calloc(1, sizeof *list);
  if (!list || count < 0 || bytes < 0) exit(1);
  list->next = lists;
  lists = list;
  if (!(list->items = malloc(bytes))) exit(1);
  if (4 * count <= bytes) list->count = count;
}
int main(void) {
  for (int c; (c = getchar()) != EOF;) {
    add(c, getchar());
    for (struct list *list = lists; list; list = list->next)
      for (int i = 0; i < list->count; i++) list->items[i] = c;
  }
}
