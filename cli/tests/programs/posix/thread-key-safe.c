// expect: TRUE
#include <pthread.h>
#include <stdlib.h>
int nondet_int(void);
static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_key_t key;
static void create(void) {
  if (pthread_key_create(&key, free)) abort();
}
static char *scratch(void) {
  pthread_once(&once, create);
  char *buffer = pthread_getspecific(key);
  if (!buffer && (!(buffer = malloc(8)) || pthread_setspecific(key, buffer))) abort();
  return buffer;
}
int main(void) {
  while (nondet_int()) scratch()[7] = 1;
}
