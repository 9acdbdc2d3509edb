// expect: UNKNOWN
// run: --steplimit 300M --verbose
// output: [data-race] `(*__ctype_b_loc())[0xe4]`
// This is what `isalpha` expands to in a file that is already preprocessed.
#include <locale.h>
#include <pthread.h>

const unsigned short **__ctype_b_loc(void);

static int letters;
static void *work(void *unused) {
  if ((*__ctype_b_loc())[0xe4] & 0x400) letters++;
  return 0;
}
int main(void) {
  pthread_t worker;
  pthread_create(&worker, 0, work, 0);
  setlocale(LC_ALL, "C");
  return pthread_join(worker, 0);
}
