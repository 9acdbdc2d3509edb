// expect: FALSE
// run: --64 --steplimit 3G
// output: 9 violations
// A member array bounds an access behind a cast or a search, a store of the library, and a call through a converted pointer.
#include <stdio.h>
#include <string.h>
struct job { int id; char name[8], tag[8]; int counts[2], priority; } job = {1, "a:b", "c"};
static void clear(char *text) { text[8] = 0; }
static void fill(void *(*copy)(void *, const void *, size_t), char *to) { copy(to, "123456789", 9); }
int main(void) {
  int *counts = job.counts, choice = getchar();
  switch (choice) {
  case 'a': ((int *)job.name)[2] = 0; break;
  case 'b': strchr(job.name, ':')[7] = 0; break;
  case 'c': strcpy(choice > 'a' ? job.name + 1 : job.tag + 1, "1234567"); break;
  case 'd': sscanf("1", "%d", counts + 2); break;
  case 'e': scanf("%d", &counts[2]); break;
  case 'f': __sync_fetch_and_add(counts + 2, 1); break;
  case 'g': __builtin_add_overflow(1, 2, counts + 2); break;
  case 'h': ((void (*)(void *))clear)(job.name); break;
  case 'i': fill(memcpy, job.name); break;
  }
}
