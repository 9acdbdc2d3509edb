// expect: TRUE
// run: --preset absint
// Each call of the wrapper has a thread of its own, so neither routine races with itself.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
static unsigned sent, received;
static void *send_all(void *unused) { for (;;) sent++; }
static void *receive_all(void *unused) { for (;;) received++; }
static void launch(const char *name, void *(*routine)(void *)) {
  pthread_attr_t attributes;
  pthread_t thread;
  int error;
  if ((error = pthread_attr_init(&attributes)))
    fprintf(stderr, "%s: %s\n", name, strerror(error)), exit(1);
  if ((error = pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_JOINABLE)))
    fprintf(stderr, "%s: %s\n", name, strerror(error)), exit(1);
  if ((error = pthread_create(&thread, &attributes, routine, 0)))
    fprintf(stderr, "%s: %s\n", name, strerror(error)), exit(1);
  if ((error = pthread_attr_destroy(&attributes)))
    fprintf(stderr, "%s: %s\n", name, strerror(error)), exit(1);
}
int main(void) {
  launch("sender", send_all);
  launch("receiver", receive_all);
}
