// expect: TRUE
// clock_gettime writes only its argument, so the context keeps its buffer and size; clean under ASan.
#include <stdlib.h>
#include <time.h>
struct job { unsigned char *window; unsigned size; };
int main(void) {
  struct job *job = malloc(sizeof *job);
  if (!job || !(job->window = calloc(job->size = 64, 1))) return 1;
  struct timespec start;
  if (clock_gettime(CLOCK_MONOTONIC, &start)) return 1;
  job->window[job->size - 1] = (unsigned char)start.tv_nsec;
  return 0;
}
