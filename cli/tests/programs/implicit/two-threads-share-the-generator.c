// expect: FALSE
// output: data race
#include <pthread.h>
#include <stdlib.h>

static void *sample(void *result) {
  *(double *)result = drand48();
  return 0;
}
int main(void) {
  pthread_t sampler;
  static double one, other;
  pthread_create(&sampler, 0, sample, &one);
  sample(&other);
  return pthread_join(sampler, 0);
}
