// expect: FALSE
// run: --32 --stop-on-fail --steplimit 3G
// output: error[division-by-zero]
// output: Schedule:
// The second section must come between the test and the use, and only one scrambled command gets there.
#include <pthread.h>

unsigned char nondet_uchar(void);
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int clients = 1;

static int count(void) {
  pthread_mutex_lock(&lock);
  int result = clients;
  pthread_mutex_unlock(&lock);
  return result;
}

static void *serve(void *unused) {
  unsigned char command[8];
  for (int i = 0; i < 8; i++) command[i] = nondet_uchar() ^ 0x55;
  for (int i = 0; i < 8; i++)
    if (command[i] != "SHUTDOWN"[i]) return 0;
  pthread_mutex_lock(&lock);
  clients = 0;
  pthread_mutex_unlock(&lock);
  return 0;
}

int main(void) {
  pthread_t id;
  pthread_create(&id, 0, serve, 0);
  int share = count() ? 100 / count() : 0;
  pthread_join(id, 0);
  return share;
}
