// expect: TRUE
// run: --preset absint --checks assertions,memory,overflow,division,shift
// The allocation wrapper is too large to be inlined, and yet numbers and nodes are different classes of objects.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
static size_t in_use, peak;
static int verbose;
static void *get(size_t size) {
  void *p = malloc(size);
  for (int attempt = 0; !p && attempt < 3; attempt++) {
    char message[80];
    snprintf(message, sizeof message, "no memory for %zu bytes, attempt %d", size, attempt);
    if (verbose && !strstr(message, "attempt 0")) fprintf(stderr, "%s\n", message);
    p = malloc(size);
  }
  if (!p) exit(1);
  if ((in_use += size) > peak) peak = in_use;
  return p;
}
struct node { struct node *next; long *count; } *nodes;
static void read_all(void) {
  for (int c; (c = getchar()) != EOF && c != ')';) {
    if (c == '(') read_all();
    long *count = get(sizeof *count);
    *count = c * 1000L;
    struct node *n = get(sizeof *n);
    n->count = count;
    n->next = nodes;
    nodes = n;
  }
}
int main(void) {
  verbose = getchar() == 'v';
  read_all();
  for (struct node *n = nodes; n; n = n->next) *n->count ^= 1;
}
