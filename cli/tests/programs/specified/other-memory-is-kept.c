// expect: TRUE
// run: --64 --preset absint
#include <stdlib.h>
#include <sys/resource.h>
struct job { unsigned char *window; unsigned size; };
int main(void) {
  struct job *job = malloc(sizeof *job);
  if (!job || !(job->window = calloc(job->size = 64, 1))) return 1;
  struct rusage usage;
  if (getrusage(RUSAGE_SELF, &usage)) return 1;
  job->window[job->size - 1] = (unsigned char)usage.ru_maxrss;
  return 0;
}
