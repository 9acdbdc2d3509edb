// expect: FALSE
#include <assert.h>
#include <pthread.h>
int main(void) {
  pthread_key_t first, second;
  if (pthread_key_create(&first, NULL)) return 0;
  pthread_key_delete(first);
  if (pthread_key_create(&second, NULL)) return 0;
  assert(first != second);
}
