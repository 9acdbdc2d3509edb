// expect: TRUE
// run: --64
// Trailing arrays, `container_of` and the bytes of a whole structure are not bounded by a member.
#include <stddef.h>
#include <stdlib.h>
struct job { long priority; char name[8]; int id; char rest[4]; };
static void clear(char *to, size_t count) {
  while (count--) *to++ = 0;
}
int main(void) {
  struct job *job = malloc(sizeof *job + 4);
  if (!job) return 1;
  clear((char *)job, sizeof *job);
  clear(job->rest, 8);
  char *name = job->name;
  struct job *whole = (struct job *)(name - offsetof(struct job, name));
  return whole->id;
}
