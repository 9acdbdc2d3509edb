// expect: FALSE
#include <stdlib.h>
struct job { int id; };
static int started[2], count;
static void note(void) { started[count++] = 1; }
static void (*hook)(void) = note;
struct job *job_new(void) {
  struct job *j = calloc(1, sizeof *j);
  if (j) hook();
  return j;
}
void job_free(struct job *j) { free(j); }
