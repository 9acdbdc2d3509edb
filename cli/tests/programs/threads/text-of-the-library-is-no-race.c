// expect: UNKNOWN
// run: --checks data-race --steplimit 400M
// output: being only read
// no-output: error[data-race]
// The model creates the message when the first thread asks for it, but glibc has it in a constant table.
// The message has too many lengths for a proof.
#include <pthread.h>
#include <string.h>

static void *work(void *unused) { return (void *)(long)*strerror(2); }

int main(void) {
  pthread_t first, second;
  pthread_create(&first, 0, work, 0);
  pthread_create(&second, 0, work, 0);
  pthread_join(first, 0);
  pthread_join(second, 0);
}
