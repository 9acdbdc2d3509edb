// expect: FALSE
// The third call writes slots[2]; AddressSanitizer and CBMC report it. No thread is started.
#include <pthread.h>
static pthread_mutex_t guard = PTHREAD_MUTEX_INITIALIZER;
static int slots[2], used;
static void add(int value) {
  pthread_mutex_lock(&guard);
  slots[used++] = value;
  pthread_mutex_unlock(&guard);
}
int main(void) {
  for (int i = 0; i < 3; i++) add(i);
}
