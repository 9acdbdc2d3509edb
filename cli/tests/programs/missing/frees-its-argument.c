// expect: UNKNOWN
// run:
// run: --checks assertions
// output: call of 'job_free', which has no body
// output: add the file that defines it
#include <stdlib.h>
#include "project.h"
int main(void) {
  struct job *job = calloc(1, sizeof *job);
  if (!job) return 1;
  job_free(job);
  return job->id;
}
